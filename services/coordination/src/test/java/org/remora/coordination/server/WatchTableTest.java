package org.remora.coordination.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WatchTableTest {
  private long bytes;
  private final WatchTable<String> table = new WatchTable<>((watcher, more) -> bytes += more);

  @Test
  void aRecursiveWatchEndsOnlyWhenItIsRemoved() {
    table.add("ann", "/a", WatchKind.RECURSIVE);
    table.add("ann", "/a", WatchKind.ONCE);
    table.add("bob", "/a", WatchKind.PERSISTENT);
    table.add("cat", "/", WatchKind.RECURSIVE);
    assertThat(table.trigger("/a/b/c")).containsExactlyInAnyOrder("ann", "cat");
    assertThat(table.trigger("/a")).containsExactlyInAnyOrder("ann", "bob", "cat");
    assertThat(table.trigger("/a/b")).containsExactlyInAnyOrder("ann", "cat");
    assertThat(table.remove("ann", "/a", WatchKind.RECURSIVE)).isTrue();
    assertThat(table.trigger("/a/b")).containsExactly("cat");
    table.removeAll("cat");
    assertThat(table.trigger("/a/b")).isEmpty();
    assertThat(table.trigger("/a")).containsExactly("bob");
    assertThat(table.paths()).containsExactly("/a");
    assertThat(bytes).isPositive();
    table.removeAll("bob");
    assertThat(bytes).isZero();
  }
}
