/** The text formats that the ports and the command share. Not for applications. */
@NullMarked
package org.remora.admin.text;

import org.jspecify.annotations.NullMarked;
