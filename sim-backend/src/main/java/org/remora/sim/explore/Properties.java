package org.remora.sim.explore;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.jspecify.annotations.Nullable;
import org.remora.memory.RegionTable;
import org.remora.memory.Value;

/**
 * Checks the states that the explorer (the model checker) visits against a list of properties. Some
 * properties are reachability goals: they must hold in at least one visited state. This class
 * records which of those goals have been reached.
 */
final class Properties {
  private final List<Property> properties;
  private final AtomicIntegerArray seen;
  private final List<Property.LeadsTo> leadsTo = new ArrayList<>();

  Properties(List<Property> properties) {
    this.properties = List.copyOf(properties);
    seen = new AtomicIntegerArray(properties.size());
    for (Property property : properties) {
      if (property.leadsTo != null) {
        leadsTo.add(property.leadsTo);
      }
    }
  }

  /** The name of a property that these decisions break; null if there is none. */
  @Nullable String brokenBy(SortedMap<Integer, Value> decisions) {
    for (int i = 0; i < properties.size(); i++) {
      Property property = properties.get(i);
      if (property.ofDecisions != null
          && property.always != property.ofDecisions.test(decisions)
          && breaks(i)) {
        return property.name;
      }
    }
    return null;
  }

  /** The name of a property that this content of a memory breaks; null if there is none. */
  @Nullable String brokenBy(RegionTable table) {
    for (int i = 0; i < properties.size(); i++) {
      Property property = properties.get(i);
      if (property.ofMemory != null
          && property.always != property.ofMemory.test(table)
          && breaks(i)) {
        return property.name;
      }
    }
    return null;
  }

  /** The properties that must hold eventually. */
  List<Property.LeadsTo> leadsTo() {
    return leadsTo;
  }

  /**
   * The names of the properties that must hold in at least one state and have held in none so far.
   */
  List<String> neverSeen() {
    List<String> names = new ArrayList<>();
    for (int i = 0; i < properties.size(); i++) {
      if (!properties.get(i).always && seen.get(i) == 0) {
        names.add(properties.get(i).name);
      }
    }
    return names;
  }

  /**
   * Called when a property is violated, or when one that must hold in at least one state holds.
   * Returns whether it is a violation.
   */
  private boolean breaks(int property) {
    seen.set(property, 1);
    return properties.get(property).always;
  }
}
