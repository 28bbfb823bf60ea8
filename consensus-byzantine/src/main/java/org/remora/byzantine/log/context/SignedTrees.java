package org.remora.byzantine.log.context;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Signatures;
import org.remora.byzantine.Statement;
import org.remora.byzantine.Statement.Kind;
import org.remora.byzantine.log.format.HashTree;
import org.remora.byzantine.log.format.RequestSignature;
import org.remora.memory.Forgettable;
import org.remora.memory.Value;

/**
 * Verifies the signatures of requests that a client has signed as one batch. The requests are the
 * leaves of a Merkle tree ({@link HashTree}), and the client signs only the root. The paths from
 * these requests to the signed root have most hashes in common, so the hashes of each successful
 * check are cached. Checking the next request of the same tree then computes one or two hashes
 * instead of the whole path.
 *
 * <p>All processes must reach the same result, so the result must not depend on the cache. When a
 * check reaches a cached node, it stops computing hashes. But it still compares the request's path
 * from that node up to the root with the cached hashes. Otherwise a forged path would pass here,
 * but fail at a process that has not cached the tree.
 */
final class SignedTrees {
  private static final int REMEMBERED_MAX = 64;

  private final Signatures signatures;

  /** By the signature over the root. */
  @Forgettable
  private final Map<Signed, Tree> trees =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Signed, Tree> eldest) {
          return size() > REMEMBERED_MAX;
        }
      };

  SignedTrees(Signatures signatures) {
    this.signatures = signatures;
  }

  private record Signed(int client, Value key, int requests, Value signature) {}

  /** Whether the client has signed a tree that has this leaf in this place. Any input is safe. */
  boolean contains(int client, Value leaf, RequestSignature signed) {
    Signed key = new Signed(client, signed.key(), signed.requests(), signed.signature());
    Tree tree = trees.get(key);
    if (tree != null && tree.contains(leaf, signed.place(), signed.path())) {
      return true;
    }
    List<Value> hashes = HashTree.climb(leaf, signed.place(), signed.requests(), signed.path());
    if (hashes == null) {
      return false;
    }
    Value root = hashes.get(hashes.size() - 1);
    if (!isSigned(client, Kind.REQUESTS, 0, root, signed)) {
      return false;
    }
    // A Byzantine client may find a signature that is valid for two roots.
    if (tree == null || !tree.root.equals(root)) {
      tree = new Tree(root, signed.requests());
      trees.put(
          new Signed(client, copy(signed.key()), signed.requests(), copy(signed.signature())),
          tree);
    }
    tree.add(hashes, signed.place(), copy(signed.path()));
    return true;
  }

  /**
   * Whether a statement is signed by the key that comes with it, or else by the client's first key.
   */
  boolean isSigned(int client, Kind kind, long round, Value content, RequestSignature signed) {
    return signed.key().length() == 0
        ? signatures.verify(client, kind, client, round, content, signed.signature())
        : signatures.verifyWith(signed.key(), kind, client, round, content, signed.signature());
  }

  /** A copy, because the value shares the memory of the message or entry that it came with. */
  private static Value copy(Value value) {
    return Value.of(value.toBytes());
  }

  /**
   * The hashes that are known of one tree. With each hash, the siblings on its path to the root are
   * known, too.
   */
  private static final class Tree {
    final Value root;

    /** From the leaves to the root; null where a hash is unknown. */
    private final @Nullable Value[][] levels;

    Tree(Value root, int leaves) {
      this.root = root;
      int height = 1;
      for (int size = leaves; size > 1; size = above(size)) {
        height++;
      }
      levels = new Value[height][];
      int size = leaves;
      for (int level = 0; level < height; level++) {
        levels[level] = new Value[size];
        size = above(size);
      }
    }

    private static int above(int size) {
      return size / 2 + size % 2;
    }

    void add(List<Value> hashes, int leaf, Value path) {
      int at = leaf;
      int used = 0;
      for (int level = 0; level < levels.length; level++) {
        levels[level][at] = hashes.get(level);
        if ((at ^ 1) < levels[level].length) {
          levels[level][at ^ 1] = path.slice(used, Statement.DIGEST_BYTES);
          used += Statement.DIGEST_BYTES;
        }
        at /= 2;
      }
    }

    /** Whether this path leads from this leaf to the known root. */
    boolean contains(Value leaf, int place, Value path) {
      Value found = leaf;
      boolean isKnown = false;
      int at = place;
      int used = 0;
      for (Value[] level : levels) {
        if (!isKnown && level[at] != null) {
          if (!found.equals(level[at])) {
            return false;
          }
          isKnown = true;
        }
        if ((at ^ 1) < level.length) {
          if (path.length() < used + Statement.DIGEST_BYTES) {
            return false;
          }
          Value beside = path.slice(used, Statement.DIGEST_BYTES);
          used += Statement.DIGEST_BYTES;
          if (!isKnown) {
            found = at % 2 == 0 ? HashTree.join(found, beside) : HashTree.join(beside, found);
          } else if (!beside.equals(level[at ^ 1])) {
            return false;
          }
        }
        at /= 2;
      }
      return used == path.length();
    }
  }
}
