package org.remora.apps.agreement;

import java.util.Arrays;
import java.util.List;
import org.remora.apps.plan.GraphOption;
import org.remora.checking.AgreePlan;
import org.remora.checking.Hunt;
import org.remora.checking.Laboratory;
import org.remora.topology.Assessment;

/**
 * Creates simulator runs from the command lines that are printed by {@code remora table
 * --evidence}. This class parses them with the option parsers of {@code remora} itself, so a user
 * can repeat each run.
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
