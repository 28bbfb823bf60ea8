/**
 * The Byzantine processes that {@code Behaviours} offers and that need a class of their own. Not
 * exported.
 */
@NullMarked
package org.remora.testing.liar;

import org.jspecify.annotations.NullMarked;
