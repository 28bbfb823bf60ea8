/**
 * Signed requests and successions of the Byzantine log. Only Byzantine groups load these classes.
 */
@NullMarked
package org.remora.admin.signed;

import org.jspecify.annotations.NullMarked;
