package org.remora.tests.bench;

import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.remora.group.Decision;
import org.remora.group.Decisions;
import org.remora.group.Group;

/**
 * Runs all members of a group in this JVM, makes and forgets decisions, and prints the live heap
 * and the size of the members' files. docs/DECISIONS.md has the command.
 */
public final class DecisionsFootprint {
  private static final int BATCH = 2_000;

  private DecisionsFootprint() {}

  /** Takes the group file, the number of decisions, and the number between two lines. */
  public static void main(String[] args) throws IOException {
    Group group = Group.read(Path.of(args[0]));
    List<Decisions> members = new ArrayList<>();
    for (int number = 1; number <= group.replicas().size(); number++) {
      members.add(group.decisions(number));
    }
    int askers = group.toleratesLies() ? (members.size() - 1) / 2 + 1 : 1;
    for (int done = BATCH; done <= Integer.parseInt(args[1]); done += BATCH) {
      Decisions proposer = members.get(done / BATCH % members.size());
      List<Decision> made =
          join(
              IntStream.range(done - BATCH, done)
                  .mapToObj(i -> proposer.propose("owner-of-" + i, "process 1")));
      List<Boolean> gone = List.of();
      for (Decisions asker : members.subList(0, askers)) {
        gone = join(made.stream().map(asker::forget));
      }
      if (gone.contains(false)) {
        throw new IllegalStateException("a decision was not forgotten");
      }
      if (done % Integer.parseInt(args[2]) == 0) {
        ManagementFactory.getMemoryMXBean().gc();
        long heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
        long disk = size(group.file().toAbsolutePath().resolveSibling("data").toFile());
        System.out.printf("%d decisions: heap %d MiB, disk %d MiB%n", done, heap >> 20, disk >> 20);
      }
    }
    members.forEach(Decisions::close);
  }

  private static <T> List<T> join(Stream<CompletableFuture<T>> calls) {
    return calls.toList().stream().map(CompletableFuture::join).toList();
  }

  /** A file that a member deletes meanwhile counts as empty. */
  private static long size(File file) {
    File[] inside = file.listFiles();
    return inside == null
        ? file.length()
        : Stream.of(inside).mapToLong(DecisionsFootprint::size).sum();
  }
}
