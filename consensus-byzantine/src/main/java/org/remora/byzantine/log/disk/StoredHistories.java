package org.remora.byzantine.log.disk;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.HashTree;
import org.remora.byzantine.log.state.History;
import org.remora.memory.Archive;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * The hashes of the histories in the {@link Records} of one archive, whose replica may have lied.
 * Its state is checked against the signatures. Wrong contents cause a {@link
 * MalformedValueException}.
 */
public final class StoredHistories implements Archive.Recovery {
  private final Proofs proofs;
  private final Consumer<Value> chunks;
  private final BiConsumer<Link, Value> entries;
  private final Map<Value, Link> byHash = new LinkedHashMap<>();

  private Link base;
  private Link decided;
  private int replica;

  /** A history. {@code parent} is the hash of the history without the last entry. */
  public record Link(long index, Value hash, Value parent) {}

  /** Has read nothing yet. It passes on the chunks of the state and the entries, and keeps none. */
  public StoredHistories(Proofs proofs, Consumer<Value> chunks, BiConsumer<Link, Value> entries) {
    this.proofs = proofs;
    this.chunks = chunks;
    this.entries = entries;
    base = new Link(0, proofs.identity(), Value.EMPTY);
    decided = base;
    byHash.put(base.hash, base);
  }

  /** The replica that the archive names; 0 if it is empty. */
  public int replica() {
    return replica;
  }

  /** The history of the stored state, or the empty one. */
  public Link base() {
    return base;
  }

  /** The longest history with a note that it is decided. */
  public Link decided() {
    return decided;
  }

  /** The decided history and its prefixes, and then its extensions as they were written. */
  public List<Link> possible() {
    List<Link> possible = pathTo(decided);
    Set<Value> open = new LinkedHashSet<>(List.of(decided.hash));
    for (Link link : byHash.values()) {
      if (open.contains(link.parent)) {
        open.add(link.hash);
        possible.add(link);
      }
    }
    return possible;
  }

  /** The prefixes of a history, from {@link #base} on. */
  public List<Link> pathTo(Link last) {
    List<Link> path = new ArrayList<>();
    for (Link link = last; link != null; link = byHash.get(link.parent)) {
      path.add(link);
    }
    Collections.reverse(path);
    return path;
  }

  @Override
  public void snapshot(long number, Iterator<Value> parts) {
    while (parts.hasNext()) {
      take(parts.next(), parts);
    }
  }

  @Override
  public void record(long number, Value record) {
    take(record, Collections.emptyIterator());
  }

  private void take(Value record, Iterator<Value> following) {
    ValueReader reader = new ValueReader(record);
    int kind = reader.takeByte();
    if (replica == 0) {
      replica = Records.replica(kind, reader, proofs.identity());
    } else if (kind == Records.STATE) {
      reader.takeValue(); // The proof names the checkpoint, too.
      takeState(proofs.stable(reader.takeValue()), following);
    } else if (Records.hasChunks(kind)) {
      // No other replica has signed this state.
      for (int left = Records.checkpoint(reader).chunks();
          left > 0 && following.hasNext();
          left--) {
        following.next();
      }
    } else if (kind == Records.ENTRY) {
      Link parent = byHash.get(reader.takeValue());
      if (parent != null) {
        Value entry = reader.takeValue();
        Link link = new Link(parent.index + 1, History.hash(parent.hash, entry), parent.hash);
        if (byHash.putIfAbsent(link.hash, link) == null) {
          entries.accept(link, entry);
        }
      }
    } else if (kind == Records.DECIDED) {
      Link noted = byHash.getOrDefault(reader.takeValue(), decided);
      decided = noted.index > decided.index ? noted : decided;
    }
  }

  private void takeState(@Nullable Checkpoint signed, Iterator<Value> parts) {
    if (signed == null || base.index > 0 || byHash.size() > 1) {
      throw new MalformedValueException("its snapshot is misplaced, or has invalid signatures");
    }
    List<Value> leaves = new ArrayList<>();
    while (leaves.size() < signed.chunks() && parts.hasNext()) {
      Value chunk = parts.next();
      leaves.add(HashTree.leaf(chunk));
      chunks.accept(chunk);
    }
    if (leaves.size() < signed.chunks() || !new HashTree(leaves).root().equals(signed.root())) {
      throw new MalformedValueException("its snapshot is not the state that the replicas signed");
    }

    base = new Link(signed.index(), signed.history(), Value.EMPTY);
    decided = base;
    byHash.clear();
    byHash.put(base.hash, base);
  }
}
