package org.remora.coordination.tree;

import java.util.List;
import org.remora.coordination.wire.Access;

/**
 * Records that one node of the coordination service's tree was created, changed or deleted.
 *
 * @param path the path of the node
 * @param node the node after the change, without its children; if it was deleted, the node as it
 *     was before the deletion
 * @param parentAccess the access control list of the node's parent; unused if only the node's data
 *     changed
 */
public record Change(Type type, String path, long zxid, Node node, List<Access> parentAccess) {
  /** The kind of a change. */
  public enum Type {
    /** The node is new. */
    CREATED,
    /** The node is gone. */
    DELETED,
    /** The data of the node were set. */
    DATA
  }
}
