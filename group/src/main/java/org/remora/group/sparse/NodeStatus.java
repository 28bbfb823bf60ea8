package org.remora.group.sparse;

import org.remora.log.LogStatus.Health;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The state of a node's process at one moment.
 *
 * @param health {@code UP}; {@code DEGRADED} if a process or a memory is missing; {@code BEHIND} if
 *     the node lacks decisions or their plan; {@code CUT_OFF} if too few nodes can vote, or no
 *     proposal is decided; {@code ENDED}. A proposal here succeeds in the first two
 * @param detail the reason, for people; empty if the node is up
 * @param plan how many changes of plan the node has followed
 * @param nodes the size of that plan
 * @param decided the highest index of a decision that the node knows
 * @param learned the index up to which it knows all
 * @param waiting the proposals that wait here
 * @param processes the processes that it reaches, itself included
 * @param voters the nodes whose memories those processes reach. A decision needs more than half
 */
public record NodeStatus(
    int node,
    Health health,
    String detail,
    int plan,
    int nodes,
    long decided,
    long learned,
    int waiting,
    int processes,
    int voters) {
  ValueWriter put(ValueWriter out) {
    out.putInt(node).putValue(Value.of(health.name())).putValue(Value.of(detail));
    return out.putInt(plan)
        .putInt(nodes)
        .putLong(decided)
        .putLong(learned)
        .putInt(waiting)
        .putInt(processes)
        .putInt(voters);
  }

  static NodeStatus take(ValueReader in) {
    return new NodeStatus(
        in.takeInt(),
        Health.valueOf(in.takeValue().asText()),
        in.takeValue().asText(),
        in.takeInt(),
        in.takeInt(),
        in.takeLong(),
        in.takeLong(),
        in.takeInt(),
        in.takeInt(),
        in.takeInt());
  }
}
