package org.remora.group.relay;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.remora.group.Group;
import org.remora.group.GroupBuilder;

/** Runs the members of a test group on threads, with Unix-domain sockets and temporary files. */
public final class LocalMachines implements TestMachines {
  private final int replicas;
  private final int size;
  private final Path temporary = Files.createTempDirectory("remora");
  private final Network network;

  /** So many machines, of which the first ones have a replica. */
  public LocalMachines(int replicas, int size) throws IOException {
    this.replicas = replicas;
    this.size = size;
    try {
      network = new Network(temporary, size + 1); // The last machine is that of the clients.
    } catch (IOException e) {
      delete(temporary);
      throw e;
    }
  }

  @Override
  public <M> M start(int number, Start<M> start) throws IOException {
    GroupBuilder group = Group.builder();
    for (int other = 1; other <= size; other++) {
      if (other <= replicas) {
        group.replica(network.replica(number, other));
      }
      group.memory(network.memory(number, other));
      group.set("memories." + other + ".fsync", "none"); // no test can cut this power
    }
    return start.with(group, temporary);
  }

  @Override
  public void isolate(Set<Integer> members) {
    network.isolate(members);
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public void sleep(Duration time) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(TimeUnit.NANOSECONDS.convert(time));
  }

  @Override
  public void close() {
    network.close();
    delete(temporary);
  }

  private static void delete(Path tree) {
    try (Stream<Path> files = Files.walk(tree)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot remove " + tree, e);
    }
  }
}
