package org.remora.campaign;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import org.remora.admin.signed.Succession;
import org.remora.byzantine.log.disk.LastEntry;
import org.remora.group.Group;
import org.remora.group.config.ByzantineGroup;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.disk.StoreCheck;
import org.remora.sim.disk.SimDisk;

/** A layout on the Byzantine log. */
record ByzantineKind(Layout layout) implements LogKind {
  /** The administrator, two clients and a learner. */
  private static final int CLIENT_KEYS = 4;

  private boolean distrustsMemories() {
    return !layout.isApart() && layout.machines > 3;
  }

  @Override
  public int tolerated() {
    return distrustsMemories() ? (layout.machines - 1) / 3 : (layout.replicas - 1) / 2;
  }

  @Override
  public String withSettings(String lines) {
    return "byzantine:\n  members: keys/members\n  keys: keys\n"
        + "  run: first\n  administrator: 1\n"
        + (distrustsMemories() ? "  fit-faults: true\n  lying-memories: " + tolerated() + "\n" : "")
        + lines;
  }

  @Override
  public String withRing(String file, int ring, int window) {
    return file.replace(
        "byzantine:\n", "byzantine:\n  ring: " + ring + "\n  checkpoint-entries: 8\n");
  }

  @Override
  public void installKeys(SimDisk disk, long seed) throws IOException {
    ByzantineGroup.createKeys(disk.path("/keys"), layout.replicas, CLIENT_KEYS, new Random(seed));
  }

  @Override
  public Group newest(Group known) throws InterruptedException {
    return Succession.newest(known);
  }

  /** Finds the last decided entry. The records of this log are not numbered by entry. */
  @Override
  public Copies.Stored read(StoreCheck check) throws IOException {
    LastEntry decided = new LastEntry();
    StringBuilder text = new StringBuilder();
    check.read(
        new Archive.Recovery() {
          @Override
          public void snapshot(long number, Iterator<Value> parts) {
            List<Value> all = new ArrayList<>();
            parts.forEachRemaining(all::add);
            all.forEach(part -> text.append(Copies.text(part)));
            decided.snapshot(number, all.iterator());
          }

          @Override
          public void record(long number, Value record) {
            text.append(Copies.text(record));
            decided.record(number, record);
          }
        });
    return new Copies.Stored(decided.index(), text.toString());
  }
}
