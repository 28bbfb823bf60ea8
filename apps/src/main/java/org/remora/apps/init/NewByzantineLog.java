package org.remora.apps.init;

import static org.remora.apps.init.NewGroup.APPLICATION;
import static org.remora.apps.init.NewGroup.FILE;
import static org.remora.apps.init.NewGroup.KEYS;
import static org.remora.apps.init.NewGroup.MEMBERS;
import static org.remora.apps.init.NewGroup.MEMORIES;
import static org.remora.apps.init.NewGroup.MONITOR;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.remora.apps.group.LearnerFile;
import org.remora.apps.init.NewGroup.Machine;
import org.remora.apps.init.NewOrderers.ChannelText;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.byzantine.keys.PublicKey;
import org.remora.socket.ClientIdentity.Role;

/**
 * The parts of a new Byzantine group, which always has TLS. A coordination service also gets the
 * {@link #LEARNER}, which is its last founding client.
 *
 * @param clients the number of clients with signing keys, without that learner
 */
record NewByzantineLog(int clients, int lyingMemories) implements NewLog {
  private static final String LEARNER = "app";
  private static final String LEARNER_FILE = LearnerFile.FOLDER + "/" + LEARNER + ".yaml";

  @Override
  public List<String> names(NewGroup group) {
    return group.isOverRdma() ? List.of(MEMORIES) : List.of();
  }

  @Override
  public void writeCredentials(
      NewGroup group, NewFiles files, Duration lifetime, List<String> aliases) throws IOException {
    boolean hasLearner = group.isCoordination();
    List<Holder> holders =
        group.holders(aliases, hasLearner ? List.of(MONITOR, APPLICATION) : List.of(MONITOR));
    for (int n = 2; !group.isOrdering() && n <= clients; n++) {
      holders.add(signingClient(n));
    }
    NewGroup.writeCertificates(files, lifetime, aliases, holders);
    List<PublicKey> keys = writeKeys(files, "process", group.hosts().size());
    keys.addAll(writeKeys(files, "client", clients + (hasLearner ? 1 : 0)));
    files.write(MEMBERS, new Membership(keys));
    writeMemoryKeys(group, files);
    if (hasLearner) {
      int last = group.firstPort() + NewGroup.ports(group.memoryHosts().size()) - 1;
      String port = group.firstPort() > 0 ? "" + last : LearnerFile.CLIENTS_DEFAULT;
      files.write(LEARNER_FILE, LearnerFile.text(clients + 1, port));
    }
  }

  private static Holder signingClient(int number) {
    return Holder.of("client-" + number, Role.WRITER);
  }

  /**
   * Over RDMA the memories have signing keys, with which they prove their identity on the cards.
   */
  static void writeMemoryKeys(NewGroup group, NewFiles files) throws IOException {
    if (group.isOverRdma()) {
      files.write(MEMORIES, new Membership(writeKeys(files, "memory", group.memoryHosts().size())));
    }
  }

  /** Writes a private key for each of so many signers of a kind, and returns their public keys. */
  static List<PublicKey> writeKeys(NewFiles files, String kind, int count) throws IOException {
    List<PublicKey> keys = new ArrayList<>();
    for (int n = 1; n <= count; n++) {
      PrivateKey key = PrivateKey.generate();
      files.write(keyFile(kind + "-" + n), key);
      keys.add(key.publicKey());
    }
    return keys;
  }

  private static String keyFile(String signer) {
    return KEYS + "/" + signer + ".pem";
  }

  @Override
  public String credentialsYaml(NewGroup group) {
    StringBuilder text = new StringBuilder(TLS_YAML);
    text.append("byzantine:\n  members: " + MEMBERS + "\n  keys: " + KEYS + "\n");
    if (group.isOverRdma()) {
      text.append("  memories: " + MEMORIES + "\n");
    }
    text.append("  run: first # needs a new name whenever the group starts again without data\n");
    text.append("  administrator: 1\n");
    if (group.fitsFaults()) {
      text.append("  fit-faults: true\n");
    }
    if (lyingMemories > 0) {
      text.append("  lying-memories: " + lyingMemories + " # only a successor can change it\n");
    }
    return text.toString();
  }

  @Override
  public List<String> publicFiles() {
    return List.of(MEMBERS);
  }

  @Override
  public List<String> memberKeys(NewGroup group, String... members) {
    List<String> files = new ArrayList<>(group.isOverRdma() ? List.of(MEMORIES) : List.of());
    for (String member : members) {
      if (group.isOverRdma() || member.startsWith("process")) {
        files.add(keyFile(member));
      }
    }
    return files;
  }

  @Override
  public List<Machine> keyHolders(NewGroup group) {
    if (group.isOrdering()) {
      return List.of(group.sharedMachine());
    }
    boolean hasLearner = group.isCoordination();
    List<Machine> machines = new ArrayList<>();
    for (int n = 1; n <= clients; n++) {
      List<String> files = n == 1 ? group.needs("client") : group.needs(signingClient(n));
      files.add(keyFile("client-" + n));
      String action = hasLearner ? "status" : "--client " + n + " get colour";
      if (hasLearner && n == 1) {
        files.add(LEARNER_FILE);
        action = "allow " + LEARNER + " 'digest:*'";
      }
      machines.add(Machine.ofClient("client " + n, files, action));
    }
    if (hasLearner) {
      List<String> files = group.needs(APPLICATION);
      files.addAll(List.of(keyFile("client-" + (clients + 1)), LEARNER_FILE));
      String command = "coordination --group " + FILE + " --learner " + LEARNER;
      machines.add(new Machine("the application's machine", files, command));
    }
    return List.copyOf(machines);
  }

  @Override
  public String fault() {
    return "lie";
  }

  @Override
  public ChannelText channel(NewGroup group) {
    return new ChannelText(
        "BFT", " (of Fabric 3)", List.of(NewOrderers.gateway(group.hosts().size())));
  }

  @Override
  public void reportTrial(PrintWriter out) {
    out.println(
        lyingMemories > 0
            ? "\nThis group is for trials: all its members and keys are on one machine."
            : "\nThis group is for trials: its memories run beside its replicas."
                + "\nWith --members 4, a whole member may lie.");
  }

  @Override
  public void reportSecrets(PrintWriter out, Path directory) {
    out.printf(
        "%nCopy %s to no member: it is the administrator's key.%n",
        directory.resolve("keys/client-1.pem"));
  }
}
