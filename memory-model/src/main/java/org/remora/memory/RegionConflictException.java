package org.remora.memory;

/** A memory refuses to define a region, because it already has a region with that id. */
public final class RegionConflictException extends IllegalArgumentException {
  private static final long serialVersionUID = 1;

  /** With a message that names the region. */
  public RegionConflictException(String message) {
    super(message);
  }
}
