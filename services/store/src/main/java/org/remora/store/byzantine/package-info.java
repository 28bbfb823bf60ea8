/**
 * The key-value store on the Byzantine log: its client, and in {@code server} its server. The store
 * on the log for crash faults works without this package.
 */
@NullMarked
package org.remora.store.byzantine;

import org.jspecify.annotations.NullMarked;
