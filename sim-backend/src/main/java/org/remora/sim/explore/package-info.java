/**
 * Systematic exploration (model checking) of small worlds: every order in which the pending events
 * can happen. The processes run the production code.
 *
 * <p>{@link org.remora.sim.explore.Explorer} is the entry point. A process is a deterministic
 * function of its inputs, and so is a memory. So each is explored as an automaton ({@code
 * ProcessAutomaton}, {@code MemoryAutomaton}), whose steps are computed once by running the real
 * object. The state of the world is a short array of numbers, and exploring it means looking up
 * tables.
 *
 * <ul>
 *   <li>States and transitions: start with {@code World}, then the two automata. {@code
 *       RecordingProcess} runs the program.
 *   <li>The search: {@code Search} visits the states, {@code Properties} checks safety, and {@code
 *       Continuation} checks liveness.
 *   <li>The reductions, each with its proof: {@code LazyOrders} with {@code Arrivals} and {@code
 *       PastAnswers}, {@code MajorityReads}, {@code SpentReads}, {@code IgnoredReads}, {@code
 *       Symmetry}.
 *   <li>Counterexamples: {@code Execution} replays one, {@code Shrinker} shortens it, {@code
 *       ScheduleText} and {@code Tracer} show it.
 *   <li>The subpackage {@code event} has the events, and {@code table} has the stores of states.
 * </ul>
 */
@NullMarked
package org.remora.sim.explore;

import org.jspecify.annotations.NullMarked;
