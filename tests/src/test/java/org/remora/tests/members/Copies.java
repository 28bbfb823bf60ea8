package org.remora.tests.members;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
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
  /** The upper half of a command's first word. It identifies commands in any format. */
  private static final int MARK = 0xC0DE_5EED;

  private final SimDisk disk;
  private final String directory;
  private final boolean byzantine;

  /** The store has all entries up to here. */
  private long lastEntry;

  /** The commands that a Byzantine replica has stored to sign them. */
  private final BitSet signed = new BitSet();

  private final BitSet inRegisters = new BitSet();
  private boolean storeMayHaveLess;
  private boolean storeMayHaveMore;
  private boolean journalChanged;

  Copies(SimDisk disk, int machine, boolean byzantine) {
    this.disk = disk;
    this.byzantine = byzantine;
    directory = directoryOf(machine);
  }

  /** The first word of the command with this number. */
  static long wordOf(int command) {
    return (long) MARK << Integer.SIZE | command;
  }

  /** Repairs a machine's disk, and deletes its member's data. The keys stay. */
  static void wipe(SimDisk disk, int machine) throws IOException {
    disk.fail();
    Path data = disk.path(directoryOf(machine));
    if (Files.exists(data)) {
      try (Stream<Path> files = Files.walk(data)) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    }
    disk.sync();
  }

  private static String directoryOf(int machine) {
    return "/data/member-" + machine;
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

  /** The disk has lost power, or was wiped. */
  void mayHaveChanged() {
    storeMayHaveLess = true;
    journalChanged = true;
  }

  /** Whether the store had a command when it was last read, and cannot have lost it since. */
  boolean isKnownToStore(int command, long entry) {
    if (storeMayHaveLess) {
      readStore();
    }
    return entry <= lastEntry || signed.get(command);
  }

  boolean stores(int command, long entry) {
    storeMayHaveLess |= storeMayHaveMore && !isKnownToStore(command, entry);
    return isKnownToStore(command, entry);
  }

  boolean hasInRegister(int command) {
    if (journalChanged) {
      readJournal();
    }
    return inRegisters.get(command);
  }

  private void readStore() {
    storeMayHaveLess = false;
    storeMayHaveMore = false;
    lastEntry = 0;
    signed.clear();
    Path store = disk.copyAfterPowerCut().path(directory + "/replica");
    if (!Files.isDirectory(store)) {
      return;
    }
    try {
      StoreCheck check = StoreCheck.of(store);
      lastEntry = byzantine ? readSigned(check) : check.last();
    } catch (IOException unreadable) {
      signed.clear(); // A store that cannot be opened has no copy.
    }
  }

  /** Returns the last decided entry. The records of this log are not numbered by entry. */
  private long readSigned(StoreCheck check) throws IOException {
    LastEntry decided = new LastEntry();
    check.read(
        new Archive.Recovery() {
          @Override
          public void snapshot(long number, Iterator<Value> parts) {
            List<Value> all = new ArrayList<>();
            parts.forEachRemaining(all::add);
            all.forEach(part -> find(part, signed));
            decided.snapshot(number, all.iterator());
          }

          @Override
          public void record(long number, Value record) {
            find(record, signed);
            decided.record(number, record);
          }
        });
    return decided.index();
  }

  private void readJournal() {
    journalChanged = false;
    inRegisters.clear();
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
    registers.values().forEach(value -> find(value, inRegisters));
  }

  private static void find(Value value, BitSet commands) {
    ByteBuffer bytes = value.asBuffer();
    for (int at = bytes.position(); at + Long.BYTES <= bytes.limit(); at++) {
      if (bytes.getInt(at) == MARK) {
        commands.set(bytes.getInt(at + Integer.BYTES));
      }
    }
  }
}
