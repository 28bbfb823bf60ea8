package org.remora.coordination.wire;

import java.util.List;

/**
 * One entry of the access list (ZooKeeper's ACL) of a node in the coordination service's tree.
 *
 * @param permissions the bitwise OR of this class's permission constants, such as {@link #READ} and
 *     {@link #WRITE}
 * @param who the identity that has these permissions
 */
public record Access(int permissions, Identity who) {

  /** Allows reading the node's data and listing its children. */
  public static final int READ = 1;

  /** Allows setting the node's data. */
  public static final int WRITE = 2;

  /** Allows creating children of the node. */
  public static final int CREATE = 4;

  /** Allows deleting children of the node. */
  public static final int DELETE = 8;

  /** Allows setting the node's access list, and seeing the digests in it. */
  public static final int ADMIN = 16;

  /** All five permissions. */
  public static final int ALL = 31;

  /** Every client has all permissions. */
  public static final List<Access> OPEN = List.of(new Access(ALL, Identity.ANYONE));

  /** Every client may read. */
  public static final List<Access> READ_ONLY = List.of(new Access(READ, Identity.ANYONE));
}
