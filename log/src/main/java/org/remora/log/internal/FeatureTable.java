package org.remora.log.internal;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.release.Release;

/**
 * The features that a log has switched on. It is replicated state, and immutable. A feature is
 * never switched off.
 *
 * @param since by the name of each feature, the index of the entry that switched it on
 */
public record FeatureTable(SortedMap<String, Long> since) {
  /** The table before the first feature is switched on. */
  public static final FeatureTable EMPTY = new FeatureTable(new TreeMap<>());

  /** Copies the map. */
  public FeatureTable {
    since = new TreeMap<>(since); // The explorer cannot compare states that hold a wrapped map.
  }

  @Override
  public SortedMap<String, Long> since() {
    return Collections.unmodifiableSortedMap(since);
  }

  /** Whether a replica may send the messages and write the formats of a feature. */
  public boolean isOn(String feature) {
    return since.containsKey(feature);
  }

  /**
   * The table after an entry that switches a feature on. The first such entry counts.
   *
   * @throws MalformedValueException if {@code own} lacks the feature. The replica must then stop,
   *     because it cannot follow the later entries
   */
  public FeatureTable with(String feature, long index, Release own) {
    if (!own.features().contains(feature)) {
      throw new MalformedValueException(
          "the feature '%s' of a newer release, which Remora %s lacks: upgrade this member"
              .formatted(feature, own.version()));
    }
    SortedMap<String, Long> next = new TreeMap<>(since);
    next.putIfAbsent(feature, index);
    return new FeatureTable(next);
  }

  /** Writes what {@link #decodeFrom} reads. */
  public void encodeTo(ValueWriter out) {
    out.putInt(since.size());
    for (Map.Entry<String, Long> each : since.entrySet()) {
      out.putValue(Value.of(each.getKey())).putLong(each.getValue());
    }
  }

  /**
   * Reads the table in a snapshot.
   *
   * @throws MalformedValueException if it is malformed, or has a feature that {@code own} lacks
   */
  public static FeatureTable decodeFrom(ValueReader in, Release own) {
    FeatureTable table = EMPTY;
    for (int left = Release.takeCount(in); left > 0; left--) {
      table = table.with(Release.takeName(in), in.takeLong(), own);
    }
    return table;
  }
}
