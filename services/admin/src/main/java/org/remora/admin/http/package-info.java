/** The time limits of the HTTP clients. Not for applications. */
@NullMarked
package org.remora.admin.http;

import org.jspecify.annotations.NullMarked;
