package org.remora.group.service;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.remora.group.Service;
import org.remora.memory.Value;
import org.remora.memory.disk.StateFile;
import org.slf4j.LoggerFactory;

/**
 * The data of a database's backup or of a {@link LargeBackup}, as the first {@linkplain
 * ProposalVotes.Part parts} of a proposal. The heap holds only their hashes. The parts are needed
 * in order, so the file is read forwards.
 */
final class DataParts implements AutoCloseable {
  /** The most parts that one call reads, because it blocks the event loop. */
  private static final int SKIPPED_MAX = 32;

  /** The view's first part; bottom if the database was empty. */
  final Value first;

  private final ServiceBackup.Data data;
  private final ProposalVotes.Part clear;
  private final int pieceBytes;
  private final List<Value> contentHashes = new ArrayList<>();

  /** The id of each part, and then that of the first part of the proposal itself. */
  private Value[] ids = new Value[0];

  private final Map<Value, Integer> byId = new HashMap<>();

  private StateFile.@Nullable Parts source;
  private Value rest = Value.BOTTOM;

  /** The last part that was read, without its successor's id; and its number. */
  private ProposalVotes.Part last;

  private int number;

  /** Reads all data, so it must not run on the event loop. */
  DataParts(ServiceBackup.Data data, Program program, int pieceBytes) throws IOException {
    this.data = data;
    clear = ProposalVotes.Part.clear(program);
    last = clear;
    this.pieceBytes = pieceBytes;
    try (StateFile.Parts all = data.open()) {
      first = all.hasNext() ? all.next() : Value.BOTTOM;
      reopen();
      do {
        contentHashes.add(last.contentHash());
      } while (advance());
    } catch (UncheckedIOException e) {
      throw e.getCause();
    } finally {
      close();
    }
  }

  private void reopen() throws IOException {
    close();
    source = data.open();
    rest = Value.BOTTOM;
    last = clear;
    number = 0;
  }

  private boolean advance() {
    if (rest.isBottom()) {
      if (source == null || !source.hasNext()) {
        return false;
      }
      rest = source.next();
    }
    int length = Math.min(pieceBytes, rest.length());
    boolean ends = length == rest.length();
    last =
        new ProposalVotes.Part(
            ends ? ProposalVotes.Part.LOAD : ProposalVotes.Part.MORE,
            rest.slice(0, length),
            Value.EMPTY);
    rest = ends ? Value.BOTTOM : rest.slice(length, rest.length() - length);
    number++;
    return true;
  }

  /** Puts these parts before the one with this id, and returns the id of the first. */
  Value before(Value tail) {
    ids = new Value[contentHashes.size() + 1];
    ids[contentHashes.size()] = tail;
    byId.clear();
    for (int i = contentHashes.size() - 1; i >= 0; i--) {
      ids[i] = ProposalVotes.Part.id(contentHashes.get(i), ids[i + 1]);
      byId.put(ids[i], i);
    }
    return ids[0];
  }

  /** The encoded part with this id; null if it is none of these, or is not reached yet. */
  synchronized @Nullable Value find(Value id) throws IOException {
    Integer wanted = byId.get(id);
    if (wanted == null) {
      return null;
    }
    if (source == null || wanted < number) {
      reopen();
    }
    int end = number + SKIPPED_MAX;
    try {
      for (boolean hasMore = true; hasMore && number < wanted; ) {
        if (number == end) {
          return null;
        }
        hasMore = advance();
      }
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    if (number != wanted || !last.contentHash().equals(contentHashes.get(wanted))) {
      throw new IOException("the file has changed");
    }
    return new ProposalVotes.Part(last.kind(), last.content(), ids[wanted + 1]).encode();
  }

  @Override
  @SuppressWarnings("try") // The resource is only there to be closed.
  public synchronized void close() {
    try (StateFile.Parts open = source) {
      source = null;
    } catch (IOException e) {
      LoggerFactory.getLogger(Service.class).warn("cannot close a backup: {}", e.toString());
    }
  }
}
