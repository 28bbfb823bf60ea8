package org.remora.campaign;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.remora.byzantine.log.disk.LastEntry;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.disk.StoreCheck;
import org.remora.sim.disk.SimDisk;
import org.remora.socket.journal.Journal;
import org.remora.socket.journal.JournalReader;

/**
 * The commands that one machine's disk would hold after a power cut now: in the replica's store,
 * and in the present registers of the memory. It reads the files, and asks no member.
 */
final class Copies {
  /** So many of its first bytes identify a command in any format. */
  private static final int KNOWN_BYTES = 256;

  private final SimDisk disk;
  private final String directory;
  private final boolean byzantine;

  /** The store has all entries up to here. */
  private long lastEntry;

  /** The commands that a Byzantine replica has stored to sign them. */
  private String signed = "";

  private String inRegisters = "";
  private boolean storeMayHaveLess = true;
  private boolean storeMayHaveMore;
  private boolean journalChanged = true;

  Copies(SimDisk disk, String directory, boolean byzantine) {
    this.disk = disk;
    this.byzantine = byzantine;
    this.directory = directory;
  }

  /** Notes an operation of the disk, so that only changed files are read again. */
  void changed(SimDisk.Operation operation, Path path) {
    String name = path.toString();
    boolean removes =
        operation == SimDisk.Operation.DELETE
            || operation == SimDisk.Operation.RENAME
            || operation == SimDisk.Operation.TRUNCATE;
    if (name.startsWith(directory + "/replica")) {
      storeMayHaveMore = true;
      storeMayHaveLess |= removes;
    } else {
      journalChanged |= removes || operation == SimDisk.Operation.FORCE;
    }
  }

  /** Whether the store had a command when it was last read, and cannot have lost it since. */
  boolean isKnownToStore(History.Applied command) {
    return hasEntriesUpTo(command) || signed.contains(beginning(command));
  }

  /** The same for a command with all earlier ones. */
  boolean hasEntriesUpTo(History.Applied command) {
    if (storeMayHaveLess) {
      readStore();
    }
    return command.index() <= lastEntry;
  }

  boolean stores(History.Applied command) {
    storeMayHaveLess |= storeMayHaveMore && !isKnownToStore(command);
    return isKnownToStore(command);
  }

  boolean hasInRegister(History.Applied command) {
    if (journalChanged) {
      readJournal();
    }
    return inRegisters.contains(beginning(command));
  }

  private void readStore() {
    storeMayHaveLess = false;
    storeMayHaveMore = false;
    lastEntry = 0;
    signed = "";
    Path store = disk.copyAfterPowerCut().path(directory + "/replica");
    if (!Files.isDirectory(store)) {
      return;
    }
    try {
      StoreCheck check = StoreCheck.of(store);
      lastEntry = byzantine ? readSigned(check) : check.last();
    } catch (IOException unreadable) {
      signed = ""; // A store that cannot be opened has no copy.
    }
  }

  /** Returns the last decided entry. The records of this log are not numbered by entry. */
  private long readSigned(StoreCheck check) throws IOException {
    LastEntry decided = new LastEntry();
    StringBuilder text = new StringBuilder();
    check.read(
        new Archive.Recovery() {
          @Override
          public void snapshot(long number, Iterator<Value> parts) {
            List<Value> all = new ArrayList<>();
            parts.forEachRemaining(all::add);
            all.forEach(part -> text.append(text(part)));
            decided.snapshot(number, all.iterator());
          }

          @Override
          public void record(long number, Value record) {
            text.append(text(record));
            decided.record(number, record);
          }
        });
    signed = text.toString();
    return decided.index();
  }

  private void readJournal() {
    journalChanged = false;
    inRegisters = "";
    Path journal = disk.copyAfterPowerCut().path(directory + "/memory");
    if (!Files.exists(journal)) {
      return;
    }
    Map<Long, Value> registers = new HashMap<>();
    try (FileChannel channel = FileChannel.open(journal)) {
      // With a name on the running disk, the reader sees no reboot. It would otherwise search all
      // free room for signs of damage, which takes most of a run's time.
      new JournalReader(channel, disk.path("/copy"), 0)
          .replay(
              (type, region, register, value) -> {
                if (type == Journal.WRITE || type == Journal.ERASE) {
                  registers.put((long) region << Integer.SIZE | register, value);
                }
              });
    } catch (IOException unreadable) {
      // The records before a torn tail or damage count. The final loss shows if they are of no use.
    }
    inRegisters = registers.values().stream().map(Copies::text).collect(Collectors.joining());
  }

  private static String beginning(History.Applied applied) {
    return text(applied.command().slice(0, Math.min(applied.command().length(), KNOWN_BYTES)));
  }

  /** A character for each byte, because strings have a fast search. */
  private static String text(Value value) {
    return value.isBottom() ? "" : new String(value.toBytes(), StandardCharsets.ISO_8859_1);
  }
}
