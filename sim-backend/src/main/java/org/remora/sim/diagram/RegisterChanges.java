package org.remora.sim.diagram;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.remora.memory.LegalChange;
import org.remora.memory.Permission;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.RegionTable;

/** Follows the registers and write permissions of all memories through a trace. */
final class RegisterChanges {
  /** Stands for the processes that may write a region, in place of a register's number. */
  private static final int WRITERS = -1;

  private static final Pattern WRITE =
      Pattern.compile("write ([^\\[]*)\\[(\\d{1,9})](?:@-?\\d+)? = (.*)", Pattern.DOTALL);
  private static final Pattern SWAP =
      Pattern.compile("swap ([^\\[]*)\\[(\\d{1,9})] (-?\\d+) → (-?\\d+)");
  private static final Pattern WISH = Pattern.compile("wish (.*)@-?\\d+");

  record Place(int memory, String region, int register) {}

  record Change(Place place, String text) {}

  private final Map<Place, String> contents = new LinkedHashMap<>();
  private final Map<Place, Region> regions = new HashMap<>();
  private final List<Change> untaken = new ArrayList<>();

  /** The changes since the last call. */
  List<Change> take() {
    List<Change> all = List.copyOf(untaken);
    untaken.clear();
    return all;
  }

  private void set(Place place, String text) {
    if (!text.equals(contents.put(place, text))) {
      untaken.add(new Change(place, text));
    }
  }

  void define(int memory, Region region) {
    Place head = new Place(memory, region.name(), WRITERS);
    regions.put(head, region);
    set(
        head,
        region.legalChange() instanceof LegalChange.Fenced
            ? fenced("0")
            : writers(region.initial()));
  }

  private static String fenced(String epoch) {
    return "each writes its share, in epoch " + epoch;
  }

  private static String writers(Permission permission) {
    ProcessSet all = permission.write().union(permission.readWrite());
    return all.size() > 16
        ? all.size() + " processes write"
        : new WriteHolders("", all.stream().mapToObj(Integer::toString).toList()).toString();
  }

  /** A memory has restarted with other contents. */
  void replace(int memory, RegionTable table) {
    for (Place place : List.copyOf(contents.keySet())) {
      Region region = regions.get(new Place(memory, place.region, WRITERS));
      if (place.memory != memory
          || region == null
          || !table.has(region.id(), Math.max(0, place.register))) {
        continue;
      }
      if (place.register != WRITERS) {
        set(place, TraceWriter.written(table.peek(region.id(), place.register), region.notation()));
      } else {
        set(
            place,
            region.legalChange() instanceof LegalChange.Fenced
                ? fenced("" + table.epoch(region.id()))
                : writers(table.permission(region.id())));
      }
    }
  }

  /** The register and value of a write; null for another operation. */
  static @Nullable Change written(int memory, String operation) {
    Matcher write = WRITE.matcher(operation);
    return write.matches() ? new Change(place(memory, write), write.group(3)) : null;
  }

  private static Place place(int memory, Matcher access) {
    return new Place(memory, access.group(1), Integer.parseInt(access.group(2)));
  }

  /** An operation has reached a memory. */
  void effect(int memory, String operation, String outcome) {
    if (outcome.equals("nak")) {
      return;
    }
    String doubt =
        outcome.equals("torn") ? "a part of " : outcome.equals("unknown") ? "perhaps " : "";
    Change write = written(memory, operation);
    WriteHolders holders = WriteHolders.of(operation);
    Matcher swap = SWAP.matcher(operation);
    Matcher wish = WISH.matcher(operation);
    if (write != null) {
      set(write.place, doubt + write.text);
    } else if (holders != null) {
      set(new Place(memory, holders.region(), WRITERS), doubt + holders);
    } else if (swap.matches() && (!doubt.isEmpty() || outcome.equals("ack " + swap.group(3)))) {
      set(place(memory, swap), doubt + swap.group(4));
    } else if (wish.matches() && doubt.isEmpty()) {
      set(new Place(memory, wish.group(1), WRITERS), fenced(outcome.replaceAll("\\D", "")));
    }
  }
}
