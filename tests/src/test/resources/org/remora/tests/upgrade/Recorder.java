package org.remora.tests.upgrade;

import static org.remora.tests.upgrade.JournalledMemory.FENCED;
import static org.remora.tests.upgrade.JournalledMemory.SLOTS;
import static org.remora.tests.upgrade.JournalledMemory.WORDS;
import static org.remora.tests.upgrade.ZooClient.OPEN;

import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.remora.byzantine.keys.KeyFiles;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.byzantine.keys.PublicKey;
import org.remora.memory.LegalChange;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.disk.StartFile;
import org.remora.store.StoreClient;
import org.remora.store.StoreSecurity;
import org.remora.tests.upgrade.Jvms.Jvm;

/** Writes the records with the release that is on the class path. README.md says how to run it. */
final class Recorder {
  /** Written 150 times, this exceeds the 16 MiB of entries that a replica keeps for others. */
  private static final String FILLER = "x".repeat(120_000);

  private Recorder() {}

  /** Arguments: a directory with the group files, and the directory of the test certificates. */
  public static void main(String[] args) throws Exception {
    Path top = Path.of(args[0]).toAbsolutePath();
    Path journals = Files.createDirectory(top.resolve("journals"));
    compacted(journals(journals), journals);
    store(top.resolve("store"));
    coordination(top.resolve("coordination"));
    byzantine(top.resolve("byzantine"), Path.of(args[1]));
    compress(top);
  }

  /** Compresses the journals and the files of stores, and deletes what is no record. */
  static void compress(Path top) throws Exception {
    try (Stream<Path> files = Files.walk(top)) {
      for (Path file : files.filter(file -> !Files.isDirectory(file)).toList()) {
        if (!Files.isRegularFile(file) || file.toString().matches(".*(\\.stderr|lock)")) {
          Files.delete(file);
        } else if (file.toString().matches(".*\\.(store|journal)(/.*)?")) {
          try (OutputStream out =
              new GZIPOutputStream(Files.newOutputStream(Path.of(file + ".gz")))) {
            Files.copy(file, out);
          }
          Files.delete(file);
        }
      }
    }
  }

  /** One memory passes through both formats. A copy of its open journal stands for a crash. */
  static Path journals(Path in) throws Exception {
    StartFile.record(in.resolve("process.started"));
    Path journal = Files.createTempDirectory("journal").resolve("journal");
    Path started = in.resolve("memory.started");
    try (JournalledMemory memory = new JournalledMemory(journal, started)) {
      memory.define(SLOTS);
      memory.define(WORDS);
      memory.write(1, 1, Value.of("overwritten"));
      memory.<Outcome>ask(
          2, (m, to) -> m.changePermission(SLOTS, Permission.soleWriter(2, 3), to::accept));
      for (int register = 0; register < 64; register++) {
        if (!JournalledMemory.slot(register).isBottom()) {
          memory.write(2, register, JournalledMemory.slot(register));
        }
      }
      memory.<Long>ask(3, (m, to) -> m.compareAndSwap(WORDS, 2, 0, 77, (o, was) -> to.accept(was)));
      Files.copy(journal, in.resolve("2-unclean.journal"));
    }
    Files.copy(journal, in.resolve("2-clean.journal"));
    try (JournalledMemory memory = new JournalledMemory(journal, started)) {
      memory.define(FENCED);
      memory.writeFenced(1, 0, Value.of("epoch 0"));
      memory.wish(1, 9);
      memory.wish(2, 4);
      memory.writeFenced(3, 4, Value.of("epoch 4"));
      Files.copy(journal, in.resolve("3-unclean.journal"));
    }
    Files.copy(journal, in.resolve("3-clean.journal"));
    return journal;
  }

  private static void compacted(Path journal, Path in) throws Exception {
    try (JournalledMemory memory = new JournalledMemory(journal, in.resolve("memory.started"))) {
      // The host compacts a journal of more than 64 MiB, which gives it another file.
      Region filler = Region.of(6, "filler", 1, 1 << 16, Permission.open(3), LegalChange.NEVER);
      memory.define(filler);
      Object before = Files.getAttribute(journal, "fileKey");
      while (Files.getAttribute(journal, "fileKey").equals(before)) {
        memory.<Outcome>ask(
            1, (m, to) -> m.write(filler, 0, Value.of(new byte[1 << 16]), to::accept));
      }
    }
    Files.move(journal, in.resolve("3-compacted.journal"));
  }

  /**
   * Replica 2 starts when the first entries are gone, so it stores a snapshot. The ring then wraps,
   * so only that replica's records have all later changes.
   */
  private static void store(Path in) throws Exception {
    Map<String, String> keys = new TreeMap<>();
    byte[] key = HexFormat.of().parseHex(Files.readString(in.resolve("group.key")).strip());
    try (Jvms jvms = new Jvms(in)) {
      Jvm memory = jvms.remora("memory --group group.yaml --number 1");
      memory.readLine();
      Jvm first = jvms.remora("replica --group group.yaml --number 1");
      StoreClient one = client(first.awaitClientAddress(), key);
      for (int i = 0; i < 150; i++) {
        one.set("filler", FILLER);
      }
      one.set("filler", null);
      change(one, "snapshot", keys);
      Jvm second = jvms.remora("replica --group group.yaml --number 2");
      StoreClient two = client(second.awaitClientAddress(), key);
      two.get("snapshot/0");
      change(two, "records", keys);
      two.backup(in.resolve("store.backup"), bytes -> {});
      second.stop();
      first.stop();
      memory.stop();
    }
    write(keys, in);
  }

  private static StoreClient client(InetSocketAddress at, byte[] key) {
    return new StoreClient(List.of(at), 0, Duration.ofMinutes(2), StoreSecurity.ofGroup(key));
  }

  private static void change(StoreClient store, String prefix, Map<String, String> keys)
      throws Exception {
    for (int i = 0; i < 40; i++) {
      String value = i == 3 ? "" : i == 4 ? "größer ".repeat(100) + "." : "value " + i;
      store.set(prefix + "/" + i, value);
      keys.put(prefix + "/" + i, value);
    }
    store.set(prefix + "/1", null);
    keys.remove(prefix + "/1");
    store.setIf(prefix + "/2", "value 2", "swapped");
    store.setIf(prefix + "/2", "value 2", "refused");
    keys.put(prefix + "/2", "swapped");
    store.set("schlüssel", prefix);
    keys.put("schlüssel", prefix);
  }

  private static void write(Map<String, String> keys, Path in) throws Exception {
    Files.write(in.resolve("keys.txt"), keys.entrySet().stream().map(Object::toString).toList());
  }

  /** The same order as in {@link #store}. Each half has its own session, which stays open. */
  private static void coordination(Path in) throws Exception {
    String server = "coordination --group group.yaml --session-millis-max 3600000 --number ";
    try (Jvms jvms = new Jvms(in)) {
      Jvm memory = jvms.remora("memory --group group.yaml --number 1");
      memory.readLine();
      Jvm first = jvms.remora(server + 1);
      ZooClient one = connect(first.awaitClientAddress());
      for (int i = 0; i < 150; i++) {
        one.call(ZooClient.SET_DATA, "/", FILLER, -1);
      }
      one.call(ZooClient.SET_DATA, "/", "", -1);
      change(one, "/snapshot");
      Jvm second = jvms.remora(server + 2);
      ZooClient two = connect(second.awaitClientAddress());
      change(two, "/records");
      Files.write(in.resolve("nodes.txt"), two.dump("/"));
      Files.write(in.resolve("sessions.txt"), List.of(one.session(), two.session()));
      second.stop();
      first.stop();
      memory.stop();
    }
  }

  private static ZooClient connect(InetSocketAddress at) throws Exception {
    ZooClient client = ZooClient.await(at, ZooClient.NEW_SESSION);
    client.login("user:secret");
    return client;
  }

  static void change(ZooClient client, String top) throws Exception {
    client.create(top, "größer", 0);
    client.create(top + "/ephemeral", "mine", 1);
    client.call(ZooClient.CREATE, top + "/private", "secret", List.of(1, 31, "auth", ""), 0);
    client.create(top + "/shared", "", 0);
    // setACL
    client.call(7, top + "/shared", List.of(2, 1, "world", "anyone", 19, "ip", "127.0.0.0/8"), 0);
    // A container and a node with a time to live. Their children keep them from expiring.
    client.call(19, top + "/container", "", OPEN, 4);
    client.create(top + "/container/child", "", 0);
    client.call(21, top + "/ttl", "", OPEN, 5, 1_000L);
    client.create(top + "/ttl/child", "", 0);
    client.create(top + "/queue", "", 0);
    for (int i = 0; i < 12; i++) {
      String item = client.create(top + "/queue/item-", "item " + i, 2);
      if (i % 3 != 0) {
        client.call(2, item, -1); // delete
      }
    }
    // multi: each operation has a header of type, done and error
    client.call(
        14,
        List.of(ZooClient.CREATE, false, -1, top + "/multi", "first", OPEN, 0),
        List.of(ZooClient.SET_DATA, false, -1, top + "/multi", "second", 0),
        List.of(-1, true, -1));
    for (int i = 0; i < 20; i++) {
      client.call(ZooClient.SET_DATA, top, "größer " + i, i);
    }
  }

  private static void byzantine(Path in, Path certificates) throws Exception {
    Files.createSymbolicLink(in.resolve("certificates"), certificates.toAbsolutePath());
    Files.createDirectory(in.resolve("keys"));
    List<PublicKey> members = new ArrayList<>();
    for (String name : List.of("process-1", "process-2", "process-3", "client-1", "client-2")) {
      PrivateKey key = PrivateKey.generate();
      KeyFiles.save(key, in.resolve("keys/" + name + ".pem"));
      members.add(key.publicKey());
    }
    new Membership(members).save(in.resolve("members"));
    Map<String, String> keys = new TreeMap<>(Map.of("colour", "blue", "schlüssel", "größer"));
    try (Jvms jvms = new Jvms(in)) {
      Jvm memory = jvms.remora("memory --group group.yaml --number 1");
      memory.readLine();
      ByzantineStore store = ByzantineStore.start(jvms, in.resolve("group.yaml"), 1);
      store.run("put", "colour", "red");
      store.run("cas", "colour", "red", "blue");
      store.run("put", "schlüssel", "größer");
      store.run("put", "deleted", "soon");
      store.run("delete", "deleted");
      store.run("hand-over", in.resolve("next.yaml").toString());
      Files.delete(store.clientFile());
      memory.stop();
    }
    Files.delete(in.resolve("certificates"));
    write(keys, in);
  }
}
