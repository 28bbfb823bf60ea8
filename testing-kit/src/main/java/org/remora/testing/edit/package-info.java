/**
 * Edits the structure of messages and registers. {@link org.remora.testing.edit.Formats} parses
 * bytes into a tree of {@link org.remora.testing.edit.Part}s, and {@link
 * org.remora.testing.edit.Draft} changes it. Internal.
 */
@NullMarked
package org.remora.testing.edit;

import org.jspecify.annotations.NullMarked;
