/**
 * A short cut past Jackson for the most frequent messages: single values, and records of those. It
 * gives the same bytes and the same objects, and leaves all else to Jackson.
 */
@NullMarked
package org.remora.group.codec.flat;

import org.jspecify.annotations.NullMarked;
