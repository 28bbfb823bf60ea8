package org.remora.socket.journal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Maps the <em>positions</em> of a journal's records to <em>offsets</em> in its file. Positions
 * only grow, while a {@link Recycler} uses offsets again. Immutable.
 *
 * <p>Below the <em>base</em>, a position is its offset. At the base the file has a page of 4,096
 * bytes that begins with this map. The pages after it hold the later positions:
 *
 * <pre>
 *   the map, in one sector of 512 bytes, so that it is replaced atomically:
 *   CRC32C of the rest of the sector (4) | number of extents (4) | start (8) | forced end (8) | extents
 *
 *   an extent, which is a run of pages. The last one has no end:
 *   first page of positions (8) | first page of the file (4) | pages (4)
 *
 *   every later sector:
 *   stamp (8) | the bytes of 504 positions
 * </pre>
 *
 * <p>A stamp is the sector's number, counted by positions, and its complement. A sector with the
 * stamp of another number is left from an earlier use, and reads as zeros. So free room reads as in
 * a new file. {@link JournalReader} needs that to tell a torn tail from damage, and no old value
 * can pass for a record.
 */
final class SectorMap {
  /** The smallest unit that a disk writes. */
  static final int SECTOR_BYTES = 512;

  static final int PAGE_BYTES = 4096;

  /** The map of a file in which each position is its offset. */
  static final SectorMap LINEAR =
      new SectorMap(Long.MAX_VALUE, JournalFile.HEADER_BYTES, 0, List.of());

  private static final int SECTOR_POSITIONS = SECTOR_BYTES - Long.BYTES;
  private static final int PAGE_POSITIONS = PAGE_BYTES / SECTOR_BYTES * SECTOR_POSITIONS;
  private static final int EXTENTS_MAX = 30;
  private static final int ENDLESS = Integer.MAX_VALUE;
  private static final byte[] PADDING = new byte[PAGE_BYTES];

  /** Pages of positions count from the base, and pages of the file from the one after the map. */
  private record Extent(long page, int place, int pages) {
    int end() {
      return place + pages;
    }
  }

  final long base;

  /** The position of the first record that recovery reads. */
  final long start;

  /** The records before this position were on the disk when the map was written. */
  final long forcedEnd;

  private final List<Extent> extents;

  private SectorMap(long base, long start, long forcedEnd, List<Extent> extents) {
    this.base = base;
    this.start = start;
    this.forcedEnd = forcedEnd;
    this.extents = extents;
  }

  /** The first map of a file. The base is a multiple of {@link #PAGE_BYTES}. */
  static SectorMap at(long base) {
    return new SectorMap(base, JournalFile.HEADER_BYTES, 0, List.of(new Extent(0, 0, ENDLESS)));
  }

  boolean isLinear() {
    return extents.isEmpty();
  }

  /**
   * A map that keeps the positions from {@code newStart} to {@code room} where they are. Later
   * positions get the other pages of the file, and then new ones.
   *
   * @param room a result of {@link #pageEnd}
   */
  SectorMap withStart(long newStart, long newForcedEnd, long room) {
    long first = Math.max(0, pageOf(newStart));
    long next = pageOf(room);
    List<Extent> kept = new ArrayList<>();
    for (Extent extent : extents) {
      long from = Math.max(first, extent.page);
      long to = Math.min(next, extent.page + extent.pages);
      if (from < to) {
        kept.add(new Extent(from, (int) (extent.place + from - extent.page), (int) (to - from)));
      }
    }
    List<Extent> taken = new ArrayList<>(kept);
    taken.sort(Comparator.comparingInt(Extent::place));
    Extent tail = new Extent(0, filePages(room), ENDLESS);
    taken.add(tail);
    int free = 0;
    for (Extent extent : taken) {
      // Pages for which the sector has no room stay unused until a later map.
      if (free < extent.place && kept.size() < EXTENTS_MAX - 1) {
        join(kept, new Extent(next, free, extent.place - free));
        next += extent.place - free;
      }
      free = extent.end();
    }
    join(kept, new Extent(next, tail.place, ENDLESS));
    return new SectorMap(base, newStart, newForcedEnd, List.copyOf(kept));
  }

  private static void join(List<Extent> extents, Extent next) {
    Extent last = extents.isEmpty() ? null : extents.get(extents.size() - 1);
    if (last == null || last.end() != next.place) {
      extents.add(next);
    } else {
      int pages = next.pages == ENDLESS ? ENDLESS : last.pages + next.pages;
      extents.set(extents.size() - 1, new Extent(last.page, last.place, pages));
    }
  }

  private long pageOf(long position) {
    return Math.floorDiv(position - base, PAGE_POSITIONS);
  }

  private Extent extentOf(long position) {
    int i = extents.size() - 1;
    while (extents.get(i).page > pageOf(position)) {
      i--;
    }
    return extents.get(i);
  }

  private int filePages(long room) {
    Extent last = extents.get(extents.size() - 1);
    return Math.toIntExact(last.place + Math.max(0, pageOf(room) - last.page));
  }

  /** The least size of a file with room up to a result of {@link #pageEnd}. */
  long fileBytes(long room) {
    return isLinear() ? room : base + (1L + filePages(room)) * PAGE_BYTES;
  }

  /** The end of the positions in a file of this size. */
  long positions(long fileBytes) {
    if (isLinear()) {
      return fileBytes;
    }
    Extent last = extents.get(extents.size() - 1);
    long pages = (fileBytes - base - 1) / PAGE_BYTES;
    return base + (last.page + Math.max(0, pages - last.place)) * PAGE_POSITIONS;
  }

  /** The first position from this one on at which room may end. */
  long pageEnd(long position) {
    return isLinear() ? position : base + (Math.max(0, pageOf(position - 1)) + 1) * PAGE_POSITIONS;
  }

  long sectorStart(long position) {
    return position
        - (position < base ? position % SECTOR_BYTES : (position - base) % SECTOR_POSITIONS);
  }

  long sectorEnd(long position) {
    return sectorStart(position) + (position < base ? SECTOR_BYTES : SECTOR_POSITIONS);
  }

  /** The offset of a position that is not before the start's sector. */
  long offset(long position) {
    if (position < base) {
      return position;
    }
    Extent extent = extentOf(position);
    long inside = position - base - extent.page * PAGE_POSITIONS;
    long stamps = (inside / SECTOR_POSITIONS + 1) * Long.BYTES;
    return base + (1L + extent.place) * PAGE_BYTES + inside + stamps;
  }

  /** The end of the positions that follow this one in the file without a jump. */
  long runEnd(long position) {
    if (position < base) {
      return base;
    }
    Extent extent = extentOf(position);
    return base + (extent.page + extent.pages) * PAGE_POSITIONS;
  }

  private long stamp(long position) {
    int number = (int) ((position - base) / SECTOR_POSITIONS);
    return (long) number << Integer.SIZE | Integer.toUnsignedLong(~number);
  }

  /**
   * Writes bytes directly after the last written position.
   *
   * @param pages a buffer of at least two pages
   */
  void write(FileChannel channel, ByteBuffer bytes, long position, ByteBuffer pages)
      throws IOException {
    long most = (pages.capacity() / PAGE_BYTES - 1L) * PAGE_POSITIONS;
    long end = position + bytes.remaining();
    for (long at = position; at < end; ) {
      long stop = Math.min(end, runEnd(at));
      if (at < base) {
        JournalFile.write(channel, bytes.slice((int) (at - position), (int) (stop - at)), at);
        at = stop;
        continue;
      }
      stop = Math.min(stop, at + most);
      long offset = offset(at) - (at == sectorStart(at) ? Long.BYTES : 0);
      pages.clear();
      while (at < stop) {
        if (at == sectorStart(at)) {
          pages.putLong(stamp(at));
        }
        int count = (int) (Math.min(stop, sectorEnd(at)) - at);
        pages.put(pages.position(), bytes, (int) (at - position), count);
        pages.position(pages.position() + count);
        at += count;
      }
      // The first write into a page fills it. Old bytes must not stay behind a new stamp, and the
      // system need not read the page first.
      int rest = Math.floorMod(-(offset + pages.position()), PAGE_BYTES);
      if (pages.position() + rest >= PAGE_BYTES) {
        pages.put(PADDING, 0, rest);
      }
      JournalFile.write(channel, pages.flip(), offset);
    }
  }

  /** Reads the bytes from a position on. Those that were never written are zeros. */
  ByteBuffer read(FileChannel channel, long position, int count, JournalRules rules)
      throws IOException {
    long end = position + count;
    if (end <= base) {
      return JournalFile.read(channel, position, count);
    }
    ByteBuffer bytes = ByteBuffer.allocate(count);
    for (long at = position; at < end; ) {
      long stop = Math.min(end, runEnd(at));
      if (at < base) {
        bytes.put(JournalFile.read(channel, at, (int) (stop - at)));
        at = stop;
        continue;
      }
      long offset = offset(sectorStart(at)) - Long.BYTES;
      ByteBuffer sectors = JournalFile.read(channel, offset, (int) (offset(stop - 1) + 1 - offset));
      for (int sector = 0; at < stop; sector += SECTOR_BYTES) {
        long next = Math.min(stop, sectorEnd(at));
        long stamp = sectors.getLong(sector);
        // A damaged stamp hides nothing: the checksums of the records decide.
        boolean isOld = stamp != stamp(at) && (int) (stamp >>> Integer.SIZE) == ~(int) stamp;
        if (!isOld || !rules.hidesOldSectors()) {
          int from = sector + Long.BYTES + (int) (at - sectorStart(at));
          bytes.put((int) (at - position), sectors, from, (int) (next - at));
        }
        at = next;
      }
    }
    return bytes.clear();
  }

  /** The sector that holds this map. */
  ByteBuffer encode() {
    ByteBuffer sector = ByteBuffer.allocate(SECTOR_BYTES);
    sector.putInt(0).putInt(extents.size()).putLong(start).putLong(forcedEnd);
    extents.forEach(each -> sector.putLong(each.page).putInt(each.place).putInt(each.pages));
    return sector.putInt(0, checksum(sector)).clear();
  }

  /** The map in the sector at a base; null if the sector is damaged. */
  static @Nullable SectorMap decode(long base, ByteBuffer sector) {
    int checksum = sector.getInt();
    int count = sector.getInt();
    if (checksum != checksum(sector) || count < 1 || count > EXTENTS_MAX) {
      return null;
    }
    long start = sector.getLong();
    long forcedEnd = sector.getLong();
    List<Extent> extents = new ArrayList<>();
    while (extents.size() < count) {
      extents.add(new Extent(sector.getLong(), sector.getInt(), sector.getInt()));
    }
    return new SectorMap(base, start, forcedEnd, extents);
  }

  private static int checksum(ByteBuffer sector) {
    CRC32C crc = new CRC32C();
    crc.update(sector.slice(Integer.BYTES, SECTOR_BYTES - Integer.BYTES));
    return (int) crc.getValue();
  }
}
