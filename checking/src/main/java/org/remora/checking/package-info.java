/**
 * Checks of Remora's own algorithms.
 *
 * <ul>
 *   <li>Random executions with faults. Start with {@link org.remora.checking.Hunt}: it generates a
 *       {@link org.remora.testing.Plan} from each seed, runs it in the testing kit, and checks the
 *       {@code Execution}. {@code LogHunt} and {@code LogProgram} do the same for the replicated
 *       log. {@code Given} fixes settings, and {@code PlanLine} parses a plan for replay.
 *   <li>Long series of such executions: {@code Campaign} and the classes named after it.
 *   <li>Small models for exhaustive checking: {@link org.remora.checking.Rivals}, {@code
 *       LogRivals}, and the classes whose names end in {@code World}.
 *   <li>A single run of agreement: {@code SimAgreement} runs an {@code AgreePlan} and returns an
 *       {@code AgreeReport}. {@code AgreeAlgorithm} gives all algorithms one interface.
 *   <li>The table of bounds and costs: {@code Laboratory} runs the experiments. Each {@code Column}
 *       compares {@code Measurement}s with their {@code Claim}s.
 * </ul>
 *
 * <p>The subpackage {@code plan} generates the plans, and {@code program} has the state of a run.
 * {@code crash} and {@code byzantine} have the mutations, {@code adversary} has the Byzantine
 * behaviours, and {@code liars} their means.
 */
@NullMarked
package org.remora.checking;

import org.jspecify.annotations.NullMarked;
