package org.remora.socket.journal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.remora.memory.LegalChange;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.disk.SimDisk;
import org.remora.socket.Durability;
import org.remora.socket.host.JournalStore;
import org.remora.tests.disk.Trial;

/** A durable memory with one ring on a simulated disk. It knows what a restart may show. */
final class RingMemory {
  static final int REGISTERS = 8;
  static final int BYTES_MAX = 100_000;

  final Trial trial;
  JournalStore store;
  private final Durability.Policy policy;

  /** The state of the last answer, and all later ones. */
  private final List<List<Value>> states = new ArrayList<>();

  private int writes;

  RingMemory(Trial trial, Durability.Policy policy) throws IOException {
    this.trial = trial;
    this.policy = policy;
    store = open(trial.disk, false);
    store.define(Region.of(0, "ring", REGISTERS, BYTES_MAX, Permission.open(1), LegalChange.NEVER));
    answer();
  }

  Path file() {
    return trial.disk.path("/journal");
  }

  JournalStore open(SimDisk disk, boolean replacesDamaged) throws IOException {
    return new JournalStore(
        new Durability(disk.path("/journal"), policy), 1, replacesDamaged, null);
  }

  private static List<Value> contents(JournalStore of) {
    return IntStream.range(0, REGISTERS).mapToObj(register -> of.value(0, register)).toList();
  }

  /** Starts a host on a disk, which must have all answered writes. */
  JournalStore verified(SimDisk disk) throws IOException {
    JournalStore found = open(disk, false);
    assertThat(found.incarnation()).isEqualTo(store.incarnation());
    assertThat(states.contains(contents(found))).as("no answered write is lost").isTrue();
    return found;
  }

  void verify(SimDisk disk) throws IOException {
    verified(disk).close();
  }

  /** Starts again after a crash or a stop. */
  void restart() throws IOException {
    trial.restart();
    store = verified(trial.disk);
    answer();
  }

  void write(int bytes) throws IOException {
    byte[] value = new byte[bytes];
    trial.random().nextBytes(value);
    int register = writes++ % REGISTERS;
    List<Value> next = new ArrayList<>(contents(store));
    next.set(register, Value.of(value));
    states.add(next);
    store.setValue(0, register, next.get(register));
  }

  void answer() throws IOException {
    store.force();
    states.clear();
    states.add(contents(store));
  }

  void writeAndAnswer(int count, int bytes) throws IOException {
    for (int i = 0; i < count; i++) {
      write(bytes);
      answer();
    }
  }

  /** Gives the workers ten seconds. */
  void idle() {
    for (int i = 0; i < 100; i++) {
      trial.step();
    }
  }

  void fillDisk() {
    trial.disk.capacity(trial.disk.usedBytes());
  }

  ByteBuffer header() throws IOException {
    try (FileChannel channel = FileChannel.open(file())) {
      return JournalFile.read(channel, 0, JournalFile.HEADER_BYTES);
    }
  }
}
