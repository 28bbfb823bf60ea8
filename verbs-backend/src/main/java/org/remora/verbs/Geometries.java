package org.remora.verbs;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Finds a region's location and access rights ({@link Geometry}) by region number, for one
 * connection to a memory's host. Every operation looks its region up here. The class uses sorted
 * arrays, because a map would allocate an {@link Integer} for each lookup of a number above 127.
 */
final class Geometries {
  /**
   * Beyond so many regions, only answers are kept. An operation asks for a region that is missing.
   */
  static final int UNASKED_MAX = 4096;

  /** The first {@link #size} are in use, sorted. */
  private int[] numbers = new int[2];

  private Geometry[] geometries = new Geometry[2];
  private int size;

  /** The latest description of a region; null if there is none. */
  @Nullable Geometry get(int region) {
    int at = Arrays.binarySearch(numbers, 0, size, region);
    return at < 0 ? null : geometries[at];
  }

  /**
   * Takes a description from the host.
   *
   * @throws IllegalArgumentException if it changes a region's size. A read of several steps relies
   *     on that size
   */
  void told(Geometry geometry, boolean asked) {
    Geometry known = get(geometry.region());
    if (known != null
        && known.registers() > 0
        && (known.registers() != geometry.registers()
            || known.registerBytes() != geometry.registerBytes())) {
      throw new IllegalArgumentException(
          "the host has changed the size of region " + known.region());
    }
    if (known != null || asked || size < UNASKED_MAX) {
      put(geometry);
    }
  }

  /** Adds a description, or replaces that of the same region. */
  void put(Geometry geometry) {
    int at = Arrays.binarySearch(numbers, 0, size, geometry.region());
    if (at < 0) {
      at = -at - 1;
      if (size == numbers.length) {
        numbers = Arrays.copyOf(numbers, 2 * size);
        geometries = Arrays.copyOf(geometries, 2 * size);
      }
      System.arraycopy(numbers, at, numbers, at + 1, size - at);
      System.arraycopy(geometries, at, geometries, at + 1, size - at);
      numbers[at] = geometry.region();
      size++;
    }
    geometries[at] = geometry;
  }
}
