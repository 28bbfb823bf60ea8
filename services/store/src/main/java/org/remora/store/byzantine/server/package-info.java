/** The HTTP server of the key-value store on the Byzantine log. */
@NullMarked
package org.remora.store.byzantine.server;

import org.jspecify.annotations.NullMarked;
