/** Finds native JCA providers, for the keys of the log and of the ordering service. */
@NullMarked
package org.remora.byzantine.jca;

import org.jspecify.annotations.NullMarked;
