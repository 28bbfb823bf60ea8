/** The state machine of the key-value store, with its commands, queries and backups. */
@NullMarked
package org.remora.store.machine;

import org.jspecify.annotations.NullMarked;
