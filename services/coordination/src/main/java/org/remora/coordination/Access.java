package org.remora.coordination;

import java.util.List;

/**
 * One entry of the access list (ZooKeeper's ACL) of a node in the coordination service's tree.
 *
 * @param permissions the bitwise OR of this class's permission constants, such as {@link #READ} and
 *     {@link #WRITE}
 * @param who the identity that has these permissions
 */
record Access(int permissions, Identity who) {
  static final int READ = 1;
  static final int WRITE = 2;
  static final int CREATE = 4;
  static final int DELETE = 8;
  static final int ADMIN = 16;
  static final int ALL = 31;

  /** Every client has all permissions. */
  static final List<Access> OPEN = List.of(new Access(ALL, Identity.ANYONE));

  /** Every client may read. */
  static final List<Access> READ_ONLY = List.of(new Access(READ, Identity.ANYONE));
}
