/** A replica of PBFT or Hybster, as an application uses it. */
@NullMarked
package org.remora.byzantine.replica;

import org.jspecify.annotations.NullMarked;
