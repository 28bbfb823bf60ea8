package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.group.config.ByzantineGroup;
import org.remora.sim.disk.SimDisk;
import org.remora.tests.support.OneThread;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * Counts how often a large typed state is written. A {@link TestGroup} would load it in one piece.
 */
@OneThread
@Slow
class StateCopiesTest {
  /** The last 4 MiB for a temporary file may never leave the heap, so the state is larger. */
  private static final int PAGES = 800;

  private static final int PAGE_BYTES = 10_000;
  private static final Service<Book> BOOK = Service.of(Book::new, Add.class, Count.class);

  private final Site site = new Site(Seeds.SEED);
  private final SimDisk disk = site.cluster.machine(3).disk();
  private final Map<Integer, Replicated<Book>> members = new HashMap<>();
  private int checkpointEntries = 1024;
  private long seen;
  private long bytes;
  private boolean counts;

  static final class Book {
    final List<Page> pages = new ArrayList<>();
  }

  /** The cycle makes the codec repeat its passes. */
  static final class Page {
    Book book;
    String text = "";
  }

  record Add(int pages) implements Command<Book, Integer> {
    @Override
    public Integer applyTo(Book book) {
      for (int i = 0; i < pages; i++) {
        Page page = new Page();
        page.book = pages == 1 ? book : null;
        page.text = "x".repeat(PAGE_BYTES);
        book.pages.add(page);
      }
      return pages;
    }
  }

  record Count() implements Query<Book, Integer> {
    @Override
    public Integer answer(Book book) {
      return book.pages.size();
    }
  }

  private void start(boolean byzantine, int... numbers) throws IOException {
    for (int n : numbers) {
      GroupBuilder builder = site.group(3).directory(site.path(n, "data"));
      if (byzantine) {
        ByzantineGroup.createKeys(site.path(n, "keys"), 3, 1, new Random(Seeds.SEED));
        builder
            .byzantineTrial(site.path(n, "keys"), 1)
            .set("byzantine.checkpoint-entries", checkpointEntries);
      } else {
        builder.set("log.ring", 16).set("log.window", 4);
      }
      Group group = builder.build(site.path(n, "").getFileSystem());
      members.put(n, site.cluster.machine(n).run(() -> group.member(n).start(BOOK)));
    }
    disk.hook((operation, path) -> {
      count();
      counts = path.toString().contains("snapshot-");
    });
  }

  /** A hook runs before its operation, so the bytes of a write are counted at the next one. */
  private void count() {
    bytes += counts ? disk.writtenBytes() - seen : 0;
    seen = disk.writtenBytes();
  }

  /**
   * The states that member 3 has begun to write to snapshots and temporary files since the last
   * call.
   */
  private long copies() {
    count();
    double copies = (double) bytes / (PAGES * PAGE_BYTES);
    bytes = 0;

    return Math.round(copies + 0.4);
  }

  @OneThread
  @AfterEach
  void stopAll() {
    members.values().forEach(Member::close);
  }

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void savingAndLoadingMakeOnlyTheCopiesThatTheyKeep(boolean byzantine) throws Exception {
    start(byzantine, 1, 2, 3);
    Site.get(members.get(3).submit(new Add(1)));
    site.cluster.runFor(Duration.ofMillis(500));
    Site.get(members.get(3).submit(new Add(PAGES)));
    members.get(3).close();
    // A Byzantine replica keeps one copy beside its store, to serve it and to repair the store.
    assertThat(copies()).as("saving").isEqualTo(byzantine ? 2 : 1);

    start(byzantine, 3);

    assertThat(Site.get(members.get(3).read(new Count()))).isEqualTo(PAGES + 1);
    // One copy is the base for undoing commands, because the log frees the file that it has read.
    assertThat(copies()).as("loading").isEqualTo(byzantine ? 2 : 1);
  }

  @Search
  @Test
  void aReplayWritesOnlyTheLastOfItsCheckpoints() throws Exception {
    checkpointEntries = 4;
    start(true, 1, 2, 3);
    for (int i = 0; i < 60; i++) {
      Site.get(members.get(3).submit(new Add(i == 1 ? PAGES : 0)));
    }
    site.cluster.runFor(Duration.ofMillis(100));
    site.cluster.machine(3).kill();
    assertThat(copies()).as("checkpoints").isGreaterThan(10);

    start(true, 3);

    assertThat(Site.get(members.get(3).read(new Count()))).isEqualTo(PAGES);
    site.cluster.runFor(Duration.ofMillis(100));
    // The loaded state, and four later ones with the store's snapshots of them.
    assertThat(copies()).isLessThanOrEqualTo(9);
  }

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFetchedStateIsWrittenOnArrivalToTheStoreAndAsTheBaseForUndoing(boolean byzantine)
      throws Exception {
    checkpointEntries = 16;
    start(byzantine, 1, 2, 3);
    Site.get(members.get(3).submit(new Add(1)));
    members.get(3).close();
    for (int i = 0; i < 80; i++) {
      Site.get(members.get(1).submit(new Add(i == 60 ? PAGES : 0)));
    }
    for (int n = 1; n <= 2; n++) { // A restart forgets the entries.
      members.get(n).close();
      start(byzantine, n);
    }
    start(byzantine, 3);

    assertThat(Site.get(members.get(3).read(new Count()))).isEqualTo(PAGES + 1);
    site.cluster.runFor(Duration.ofMillis(500));
    assertThat(copies()).isEqualTo(3);
  }
}
