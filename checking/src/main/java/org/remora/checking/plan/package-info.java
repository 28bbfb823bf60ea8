/**
 * Random plans for Remora's own algorithms, and the settings in those plans. Not exported.
 *
 * <p>Start with {@code AgreementPlans} for single decisions, and with {@code LogPlans} for the
 * replicated log. {@code AgreementSettings} and {@code Edges} serve the first, and {@code LogPlan}
 * parses the settings of the second.
 */
@NullMarked
package org.remora.checking.plan;

import org.jspecify.annotations.NullMarked;
