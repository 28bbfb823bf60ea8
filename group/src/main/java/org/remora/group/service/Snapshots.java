package org.remora.group.service;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;
import org.remora.group.codec.Schema;
import org.remora.log.internal.Thrown;
import org.remora.log.internal.UnsavableStateException;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.disk.StateFile;
import org.remora.memory.hash.Sha256;
import org.remora.memory.parts.Parts;
import org.remora.memory.platform.Platform;

/**
 * Writes and reads the snapshots of a {@link ServiceMachine}: the bytes of its {@link Frame}, and
 * then those of the application's state. A small state is coded at once. A large one is streamed
 * through a {@link Spool} by a job of the {@link StateHolder}. Both ways give the same bytes.
 */
final class Snapshots {
  /** The limits of a small state. Its encoding takes a few milliseconds. */
  static final int SMALL_BYTES = 1 << 20;

  static final int SMALL_ITEMS = 1 << 15;

  final CollectedBytes collected;
  final RedoLog redoLog;

  private final ServiceCore core;
  private final StateHolder holder;
  private final Platform platform = Platform.current();

  /** Whether the log takes all parts for one sequence of bytes. Otherwise there is one part. */
  boolean isStreamed;

  /** The rooms that the log offers for the present capture. */
  @Nullable Supplier<Archive.Staging> offered;

  /** The size of the newest snapshot, and whether it was large. */
  volatile long bytes;

  volatile boolean isLarge;

  /** Why the newest snapshot has failed; else empty. */
  volatile String trouble = "";

  /** Frees the files of snapshots that were not read to their end. Its thread starts on demand. */
  private static final class Abandoned {
    static final Cleaner CLEANER = Cleaner.create();
  }

  Snapshots(ServiceCore core, StateHolder holder) {
    this.core = core;
    this.holder = holder;
    // A test takes snapshots after the store has closed its files.
    Supplier<Spool> spools =
        () -> core.watcher == null ? holder.newSpool() : new Spool(Archive.Staging::inMemory);
    collected = new CollectedBytes(spools);
    redoLog = new RedoLog(spools);
    bytes = core.program.schema().initial().length();
  }

  // ---- Writing.

  /** The tested snapshot in one piece. */
  Value whole() {
    return inOnePart(encoded()).next();
  }

  private Value encoded() {
    if (core.frame.partial) {
      awaitLoaded();
      ByteArrayOutputStream all = new ByteArrayOutputStream();
      collected.writeTo(all);
      return Value.of(all.toByteArray());
    }
    return noting(() -> core.agreed.schema().encodeState(holder.get()));
  }

  /** Takes and tests a snapshot, unless the state has more bytes. */
  void testIfAtMost(int bytesMax) {
    Value state = bytes > bytesMax ? null : small(bytesMax, SMALL_ITEMS);
    if (state != null) {
      var _ = inOnePart(state).next();
    }
  }

  /** The bytes of the application's state; null if it is larger. */
  @Nullable Value small(int bytesMax, long itemsMax) {
    return noting(() -> core.agreed.schema().encodeSmallState(holder.get(), bytesMax, itemsMax));
  }

  /** Whether the state was small at the newest snapshot, and is now. It waits for no job. */
  boolean isStillSmall() {
    try {
      return !isLarge
          && !holder.isLent()
          && core.agreed.schema().encodeSmallState(holder.get(), SMALL_BYTES, SMALL_ITEMS) != null;
    } catch (Throwable thrown) { // the user's code; the next snapshot reports it
      return false;
    }
  }

  /** The thread that takes the parts tests the state, not the event loop. */
  Iterator<Value> capture() {
    if (!isStreamed) {
      return inOnePart(encoded());
    }
    Value state =
        core.frame.partial || holder.isLent() || bytes > 2 * SMALL_BYTES
            ? null
            : small(SMALL_BYTES, SMALL_ITEMS);
    isLarge = state == null;
    return state == null ? new Streamed() : inOnePart(state);
  }

  private Iterator<Value> inOnePart(Value state) {
    Value prefix = core.frame.prefix();
    Schema schema = core.agreed.schema();
    bytes = (long) prefix.length() + state.length();
    if (core.frame.partial) {
      return List.of(Frame.join(prefix, state)).iterator();
    }
    Consumer<RedoLog.Base> adoption = beginBase();
    return Stream.of(state)
        .map(all -> {
          adoption.accept(RedoLog.Base.of(noting(() -> tested(schema, all))));
          return Frame.join(prefix, all);
        })
        .iterator();
  }

  /** Returns the taker of the present state's encoding, once that is tested. */
  private Consumer<RedoLog.Base> beginBase() {
    if (!core.frame.rules.undoes() || core.frame.partial) {
      return unused -> unused.free().run();
    }
    RedoLog.Commands ticket = redoLog.beginSnapshot();
    return base -> redoLog.adopt(ticket, base);
  }

  private static Value tested(Schema schema, Value state) {
    if (state.length() <= SMALL_BYTES) {
      return schema.tested(state);
    }
    schema.test(() -> new PartsInput(state, Collections.emptyIterator()));
    return state;
  }

  /** The parts of a large snapshot. Only the encoding needs the state, so no reader prolongs it. */
  private final class Streamed implements Iterator<Value> {
    private final Schema schema = core.agreed.schema();
    private final Spool spool = offered == null ? holder.newSpool() : new Spool(offered);
    private final Iterator<Value> parts = spool.parts();
    private final Value prefix = core.frame.prefix();
    private final boolean isPartial = core.frame.partial;
    private final Consumer<RedoLog.Base> adoption = beginBase();
    private volatile boolean isWritten;
    private volatile boolean isTaken;
    private volatile @Nullable Throwable failure;

    Streamed() {
      holder.lend(
          state -> {
            if (isPartial) {
              noting(() -> collected.writeTo(spool.rewrite(prefix)));
            } else {
              noting(() -> schema.encodeState(state, () -> spool.rewrite(prefix)));
            }
            bytes = spool.bytes();
            isWritten = true;
          },
          thrown -> {
            spool.clear();
            // The other replicas can save this state.
            failure =
                spool.isFull && thrown instanceof UnsavableStateException
                    ? thrown.getCause()
                    : thrown;
          });
      if (!platform.isSimulated()) { // A simulation must not depend on the garbage collector.
        Abandoned.CLEANER.register(this, spool::clearUnlessHeld);
      }
    }

    @Override
    public boolean hasNext() {
      return !isTaken && (!isWritten || parts.hasNext());
    }

    @Override
    public Value next() {
      try {
        return take();
      } finally {
        Reference.reachabilityFence(this); // The cleaner must not free the file meanwhile.
      }
    }

    private Value take() {
      if (!isWritten) {
        holder.finishJobs();
      }
      Throwable thrown = failure;
      if (thrown != null) {
        throw thrown instanceof RuntimeException own
            ? own
            : new IllegalStateException(Thrown.text(thrown), thrown);
      }
      Value part = parts.next();
      // The log drops the commands before a complete snapshot, so the test precedes the last part.
      if (!parts.hasNext()) {
        isTaken = true;
        try {
          if (!isPartial) {
            noting(() -> schema.test(() -> spool.openAfter(prefix)));
            adoption.accept(spool.asBase(prefix));
          }
        } finally {
          spool.clearUnlessHeld();
        }
      }
      return part;
    }
  }

  private void noting(Runnable coding) {
    var _ =
        noting(() -> {
          coding.run();
          return Value.EMPTY;
        });
  }

  private <T extends @Nullable Value> T noting(Supplier<T> coding) {
    try {
      T result = coding.get();
      trouble = result == null ? trouble : "";
      return result;
    } catch (IllegalArgumentException lossy) {
      trouble = "the state cannot be saved: " + lossy.getMessage();
      throw new UnsavableStateException(lossy);
    }
  }

  // ---- Reading.

  /** Replaces frame and state. A large state may still be loading when this returns. */
  void restore(Iterator<Value> parts) {
    // A test's recording and the founding of a group need the snapshot in one piece.
    boolean needsWhole = core.watcher != null || !core.hasJoined;
    Value head = head(parts, needsWhole ? Integer.MAX_VALUE : SMALL_BYTES);
    Frame next = Frame.of(head);
    if (next.partial && !core.hasJoined) {
      throw new IllegalArgumentException(ServiceCore.HALF_RESTORED);
    }
    Agreed then = core.agreedOn(next);
    Value first = Frame.stateOf(head);
    boolean isEarlier = next.hasShape() && next.version < core.program.version();
    isLarge = next.partial || parts.hasNext() || first.length() > SMALL_BYTES;
    Object small = isLarge ? null : decode(first, then, isEarlier);
    if (core.watcher != null && core.hasJoined) {
      core.watcher.restores(head, next);
    }
    bytes = head.length();
    trouble = "";
    if (next.partial) {
      holder.load(() -> {
        redoLog.restart(null);
        return beginToCollect(Parts.prepend(List.of(first), parts));
      });
    } else if (small == null) {
      holder.load(() -> load(first, parts, then, isEarlier, next.rules.undoes()));
    } else {
      holder.set(small);
      redoLog.restart(next.rules.undoes() ? RedoLog.Base.of(first) : null);
      collected.clear();
    }
    core.restored(next, then, head);
  }

  /** Returns the state that stands in until a backup has arrived. No request sees it. */
  Object beginToCollect(Iterator<Value> soFar) {
    collected.begin(soFar);
    bytes = collected.bytes();
    return core.program.restore(core.program.schema().initial());
  }

  /** Joins parts until it has the frame, and more than {@code bytesMin} bytes after it. */
  static Value head(Iterator<Value> parts, int bytesMin) {
    Value head = Value.EMPTY;
    // The first round finds the size of the frame.
    for (long wanted = Frame.SIZE_BYTES; head.length() < wanted && parts.hasNext(); ) {
      List<Value> pieces = new ArrayList<>(head.length() == 0 ? List.of() : List.of(head));
      long length = head.length();
      while (length < wanted && parts.hasNext()) {
        pieces.add(parts.next());
        length += pieces.get(pieces.size() - 1).length();
      }
      head = Parts.joinIfSeveral(pieces);
      wanted = Frame.prefixBytes(head) + 1L + bytesMin;
    }
    return head;
  }

  private Object decode(Value state, Agreed then, boolean isEarlier) {
    Object restored = core.program.restore(state);
    Value again = isEarlier ? then.schema().encodeState(restored) : state;
    if (!again.equals(state)) {
      throw changes(then.schema().difference(state, again));
    }
    return restored;
  }

  /** The log gives its parts once. The spool repeats them for the passes that a cycle needs. */
  private Object load(
      Value first, Iterator<Value> rest, Agreed then, boolean isEarlier, boolean isBase) {
    collected.clear();
    redoLog.restart(null);
    Spool spool = holder.newSpool();
    try {
      Supplier<InputStream> source = () -> new PartsInput(first, spool.parts(rest));
      Object restored = core.program.restore(source);
      bytes = first.length() + spool.bytes();
      if (isEarlier) {
        CRC32C stored = new CRC32C();
        first.addTo(stored);
        spool.parts().forEachRemaining(part -> part.addTo(stored));
        CRC32C again = new CRC32C();
        then.schema()
            .encodeState(
                restored,
                () -> {
                  again.reset();
                  return new CheckedOutputStream(OutputStream.nullOutputStream(), again);
                });
        if (again.getValue() != stored.getValue()) {
          throw changes("the state");
        }
      }
      if (isBase) {
        keepAsBase(first, spool);
      }
      return restored;
    } finally {
      spool.clear();
    }
  }

  /** The log frees its own parts after the restore, so the base is a copy. */
  private void keepAsBase(Value first, Spool rest) {
    Spool copy = holder.newSpool();
    boolean isKept = copy.append(first);
    for (Iterator<Value> parts = rest.parts(); isKept && parts.hasNext(); ) {
      isKept = copy.append(parts.next());
    }
    if (isKept) {
      redoLog.restart(copy.asBase(Value.EMPTY));
    } else {
      copy.clear();
      redoLog.loseBase();
    }
  }

  private static IllegalArgumentException changes(String field) {
    return new IllegalArgumentException(
        "this program would change "
            + field
            + " before its migration. Keep the types, the order of enum constants and the names of"
            + " comparators, and finish the previous upgrade first");
  }

  /** As {@link ServiceMachine#restore(Path)}. */
  void restore(Path backupFile) throws IOException {
    StateFile file = StateFile.open(backupFile);
    file.check();
    try (StateFile.Parts parts = file.parts()) {
      restore(parts);
      awaitLoaded();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    } catch (RuntimeException e) {
      throw unusable(backupFile, e);
    }
  }

  static IOException unusable(Path backup, RuntimeException why) {
    String problem =
        String.valueOf(why.getMessage()).startsWith(Agreed.TOO_OLD)
            ? " has a newer version: "
            : " is not a backup of this service: ";
    return new IOException(backup + problem + why.getMessage(), why);
  }

  /** Waits for a load, and throws its failure as that of a small state is thrown. */
  void awaitLoaded() {
    try {
      var _ = holder.get();
    } catch (LinkageError lost) {
      if (lost.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw lost;
    }
  }

  SortedMap<String, Long> fieldHashes(Iterator<Value> parts) {
    Value head = head(parts, 0);
    Frame frame = Frame.of(head);
    if (frame.partial) {
      CRC32C all = new CRC32C();
      Frame.stateOf(head).addTo(all);
      parts.forEachRemaining(part -> part.addTo(all));
      return new TreeMap<>(Map.of("(backup)", all.getValue()));
    }
    SortedMap<String, Long> hashes =
        core.program.schema().fieldHashes(new PartsInput(Frame.stateOf(head), parts));
    hashes.put("(timers)", new ValueReader(Sha256.of(frame.timers.encode())).takeLong());
    if (frame.events.last > 0) {
      hashes.put("(events)", new ValueReader(Sha256.of(frame.events.encode())).takeLong());
    }
    return hashes;
  }
}
