/** The host and the admin port of a member that a program starts by itself. */
@NullMarked
package org.remora.admin.embedded;

import org.jspecify.annotations.NullMarked;
