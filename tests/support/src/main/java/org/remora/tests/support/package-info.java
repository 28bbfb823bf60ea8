/**
 * What the tests of all modules share. CONTRIBUTING.md has the rules and the commands.
 *
 * <ul>
 *   <li>Tiers: {@link Integration}, {@link Search} and {@link Outside}. A test without any of them
 *       is in the default tier. Each annotation works for JUnit and for jqwik, and {@link
 *       TierCheck} refuses two.
 *   <li>Chance: {@link Seeds}, which {@link SeededProperties} applies to jqwik.
 *   <li>Output: {@link RepeatCommand} for a failure, {@link Processes} for other programs.
 *   <li>{@link Await} waits for a condition, and {@link Cluster} runs a group of processes.
 *   <li>{@link Ports} for servers whose addresses must be known before they start.
 * </ul>
 */
@NullMarked
package org.remora.tests.support;

import org.jspecify.annotations.NullMarked;
