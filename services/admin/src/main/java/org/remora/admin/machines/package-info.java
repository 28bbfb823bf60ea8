/** The header by which clients follow the machines of a crash group. */
@NullMarked
package org.remora.admin.machines;

import org.jspecify.annotations.NullMarked;
