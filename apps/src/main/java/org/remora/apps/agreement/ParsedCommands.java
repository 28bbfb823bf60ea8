package org.remora.apps.agreement;

import java.util.Arrays;
import java.util.List;
import org.remora.apps.plan.GraphOption;
import org.remora.checking.AgreePlan;
import org.remora.checking.Hunt;
import org.remora.checking.Laboratory;
import org.remora.topology.Assessment;

/**
 * Builds the simulator runs for {@code remora table}. Each run is defined by a command line. This
 * class parses that line with the same option parsers as {@code remora} itself. The option {@code
 * --evidence} prints these lines, so a user can repeat any run by entering its line.
 */
final class ParsedCommands implements Laboratory.Commands {
  @Override
  public Hunt check(List<String> options) {
    return HuntOptions.parse(options).hunt();
  }

  @Override
  public AgreePlan agree(List<String> options) {
    return AgreeCommand.plan(WorldOptions.parse(options), AgreePlan.Backend.SIM);
  }

  @Override
  public Laboratory.Tolerance tolerance(int processes, int degree) {
    Assessment assessment = GraphOption.planned(processes, degree).assessment();
    return new Laboratory.Tolerance(
        assessment.tolerance().certified(),
        // Node 0 is process 1.
        Arrays.stream(assessment.witness().survivors()).map(node -> node + 1).boxed().toList());
  }
}
