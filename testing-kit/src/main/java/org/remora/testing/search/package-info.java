/**
 * The search for splits that break an algorithm: {@link org.remora.testing.search.Splits} generates
 * and varies them, and {@link org.remora.testing.search.Search} chooses the plans to run. Internal.
 */
@NullMarked
package org.remora.testing.search;

import org.jspecify.annotations.NullMarked;
