package org.remora.testing.search;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.remora.memory.Value;
import org.remora.testing.Plan;
import org.remora.testing.liar.Bytes;
import org.remora.testing.liar.Network;

/**
 * The features of one run, as hashes: each pair of things that correct processes have said or
 * decided, in their order, and how many have said each thing. A message counts by its shape, which
 * leaves out signatures and nonces: its place, length and first byte, and how often it holds the
 * value of each side.
 */
public final class Coverage implements Network.Listener {
  /** Later shapes of a run do not count. The pairs of a long run would be too many. */
  private static final int SHAPES_MAX = 64;

  private static final int BYTES_READ_MAX = 1_024;

  private final Plan plan;
  private List<Value> values = List.of();

  /** The index of the split in which each feature appeared. */
  private final Map<Long, Integer> features = new LinkedHashMap<>();

  private final Map<Long, Set<Integer>> speakers = new LinkedHashMap<>();
  final Course course = new Course();

  /** Whether the program has used a trusted counter. */
  public boolean usesCounters;

  private Value lastValue = Value.BOTTOM;
  private long lastContent;
  private int lastSplit;

  /** The features of a run of this plan; none yet. */
  public Coverage(Plan plan) {
    this.plan = plan;
  }

  @Override
  public void claimed(List<Value> claims, List<Value> inputs) {
    course.values =
        Stream.concat(claims.stream(), inputs.stream())
            .filter(value -> value.length() > 0)
            .distinct()
            .limit(Long.SIZE)
            .toList();
    values = claims;
  }

  Map<Long, Integer> features() {
    return features;
  }

  @Override
  public void said(int split, int process, int place, Value value) {
    lastSplit = split;
    if (plan.isByzantine(process) || speakers.size() == SHAPES_MAX) {
      return;
    }
    long shape = mix(place, content(value));
    if (!speakers.containsKey(shape)) {
      speakers.keySet().forEach(earlier -> features.put(mix(earlier, shape), split));
    }
    Set<Integer> same = speakers.computeIfAbsent(shape, any -> new HashSet<>());
    if (same.add(process)) {
      features.put(mix(shape, same.size()), split);
    }
  }

  @Override
  public void acted(Network.Moment moment, int process, Value value) {
    course.acted(moment, process, value);
  }

  @Override
  public void decided(Network.Moment moment, int process, Value value) {
    course.decided(moment, process, value);
    said(lastSplit, process, Integer.MIN_VALUE, value);
  }

  private long content(Value value) {
    if (!value.equals(lastValue)) {
      lastValue = value;
      lastContent = value.length() == 0 ? 0 : mix(value.length(), value.byteAt(0));
      Value read = value.length() > BYTES_READ_MAX ? value.slice(0, BYTES_READ_MAX) : value;
      for (Value each : values) {
        int count = 0;
        for (int at = Bytes.indexOf(read, each, 0);
            at >= 0;
            at = Bytes.indexOf(read, each, at + 1)) {
          count++;
        }
        lastContent = mix(lastContent, count);
      }
    }
    return lastContent;
  }

  private static long mix(long one, long other) {
    long mixed = (one * 0x9E3779B97F4A7C15L + other + 1) * 0xBF58476D1CE4E5B9L;
    return mixed ^ mixed >>> 31;
  }
}
