package org.remora.coordination.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.zip.CRC32;
import org.remora.coordination.tree.Node;
import org.remora.coordination.tree.Paths;
import org.remora.coordination.tree.Tree;

/**
 * ZooKeeper's digest for comparing the trees of its servers. It is the sum of one checksum per
 * node. A node's checksum covers everything that clients can see except the access list.
 */
final class TreeDigest {
  private TreeDigest() {}

  static long of(Node root) {
    long[] sum = {0};
    Tree.walk("", root, (path, node) -> sum[0] += of(path, node));
    return sum[0];
  }

  private static long of(String path, Node node) {
    if (path.startsWith(Paths.ZOOKEEPER + "/")) {
      return 0;
    }
    Node.Birth birth = node.birth();
    ByteBuffer stat =
        ByteBuffer.allocate(SnapshotReader.STAT_BYTES)
            .putLong(birth.czxid())
            .putLong(node.mzxid())
            .putLong(node.pzxid())
            .putLong(birth.ctime())
            .putLong(node.mtime())
            .putInt(node.version())
            .putInt(node.created())
            .putInt(node.aversion())
            .putLong(OwnerMark.of(birth));
    CRC32 crc = new CRC32();
    crc.update(path.getBytes(UTF_8));
    node.data().addTo(crc);
    crc.update(stat.flip());
    return crc.getValue();
  }
}
