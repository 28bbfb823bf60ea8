/**
 * The safety rules with their reasons ({@code ByzantineLogRules}, {@code Rule}), and who leads and
 * signs in each epoch ({@code ActiveSets}).
 */
@NullMarked
package org.remora.byzantine.log.rules;

import org.jspecify.annotations.NullMarked;
