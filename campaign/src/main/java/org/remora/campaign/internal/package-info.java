/** Parts that Remora's other tests share with the campaign. They are not for applications. */
@NullMarked
package org.remora.campaign.internal;

import org.jspecify.annotations.NullMarked;
