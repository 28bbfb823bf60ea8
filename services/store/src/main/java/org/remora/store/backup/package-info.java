/** Restores a new key-value store from a backup. The store works without this package. */
@NullMarked
package org.remora.store.backup;

import org.jspecify.annotations.NullMarked;
