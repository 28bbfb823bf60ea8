/**
 * Graphs of shared-memory links for consensus that survives the crash of a majority, and the number
 * of crashes that they are certified to tolerate.
 *
 * <p>Hybrid Ben-Or [ABCGPT18] terminates if and only if the correct processes S and their
 * neighbours are a majority, |N[S]| &gt; n/2. Nodes whose memory is lost do not count: see {@link
 * org.remora.topology.LossReport}. {@link org.remora.topology.Planner} chooses a graph for a
 * cluster; {@link org.remora.topology.Assessment} bounds its tolerance from below with
 * certificates, which are proofs, and from above with witnesses, which are sets of survivors that
 * fail; {@link org.remora.topology.PlanVerifier} recomputes all claims of a plan. The theorems are
 * stated and proved in docs/THEOREMS.md.
 *
 * <p>At the boundary a graph is an {@code org.jgrapht.Graph}: {@link
 * org.remora.topology.CompactGraph#copyOf}, {@link org.remora.topology.CompactGraph#toGraph} and
 * {@link org.remora.topology.Plan#toGraph}. Inside, nodes are numbered from 0; files and messages
 * to people number them from 1.
 *
 * <p>The subpackages are not for applications: {@code io} parses files, {@code build} constructs
 * graphs, {@code bounds} proves tolerances, {@code search} looks for counterexamples, {@code
 * network} plans for switches and cables, and {@code picture} draws. Each uses only {@code core}
 * and public types of this package, and {@code network} also {@code io}.
 *
 * <p>[ABCGPT18]: Aguilera, Ben-David, Calciu, Guerraoui, Petrank, Toueg, <i>Passing Messages while
 * Sharing Memory</i>, PODC 2018.
 */
@NullMarked
package org.remora.topology;

import org.jspecify.annotations.NullMarked;
