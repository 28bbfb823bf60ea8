package org.remora.apps.init;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.CommandLineText;
import org.remora.apps.init.NewGroup.Machine;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PublicKey;
import org.remora.group.Group;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.Credentials;
import org.remora.group.config.InputFile;
import org.remora.group.config.Successions;
import org.remora.memory.Value;
import org.remora.socket.ClientIdentity;
import org.remora.socket.Endpoint;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.schema.FailsafeSchema;

/**
 * A Byzantine group that {@code init --succeeds} moves to other memories. The successor's files
 * replace those of the same names on each machine. The data, the clients' keys and the files of the
 * service stay.
 */
final class Predecessor {
  private static final String FOLDER = "previous/";
  private static final String STATE = "final.state";
  private static final int FILE_BYTES_MAX = 1 << 24;

  /** After the replacements of replicas that this machine knows. */
  final Group group;

  private final Path file;

  Predecessor(Path file) {
    this.file = file;
    group = Group.readAsWritten(file, null);
    if (ByzantineGroup.of(group).log().administrator() == 0) {
      throw new BadInputException(file + " has no 'administrator', so it can have no successor");
    }
    Map<String, Object> yaml = load(file);
    if (!yaml.containsKey("directory")
        || !NewGroup.KEYS.equals(map(yaml.get("byzantine")).get("keys"))
        || !Map.of("stores", NewGroup.CERTIFICATES).equals(yaml.get("tls"))
        || group.replicas().stream().anyMatch(at -> at.host() == null)) {
      throw new BadInputException(
          "--succeeds needs 'directory', 'keys', 'tls' and TCP addresses as 'remora init' writes them;"
              + " docs/operate/hand-over.md says how to write the successor of another group");
    }
    if (!group.removed().union(group.removedMemories()).isEmpty()
        || group.replicas().size()
            != ((List<?>) Objects.requireNonNull(yaml.get("replicas"))).size()
        || group.memories().size()
            != ((List<?>) Objects.requireNonNull(yaml.get("memories"))).size()) {
      throw new BadInputException(
          "--succeeds cannot follow added or removed machines; docs/operate/hand-over.md says how to"
              + " write a successor");
    }
  }

  /** The hosts of the replicas; over RDMA, their cards. */
  List<String> hosts() {
    return group.replicas().stream()
        .map(at -> String.valueOf(at.host()).toLowerCase(Locale.ROOT))
        .toList();
  }

  void writeSuccessor(NewGroup next, NewFiles files, Duration lifetime, List<String> given)
      throws IOException {
    List<String> aliases =
        given.isEmpty() ? CertificatesCommand.keptAliases(file.resolveSibling("")) : given;
    List<Endpoint> memories = next.addresses(NewGroup.Port.MEMORY);
    // Safety: under the old authority, the former host of a memory could still act as that memory.
    List<Holder> holders =
        Holder.all(
            group.replicas(),
            memories,
            n -> CertificatesCommand.hostsForClients(group, n),
            aliases);
    holders.addAll(Holder.clients(group));
    NewGroup.writeCertificates(files, lifetime, aliases, holders);
    int replicas = group.replicas().size();
    ByzantineGroup old = ByzantineGroup.of(group);
    List<PublicKey> keys = NewByzantineLog.writeKeys(files, "process", replicas);
    for (int client = 1; client <= old.log().clients(); client++) {
      keys.add(PublicKey.of(old.verifier().key(replicas + client).toBytes()));
    }
    files.write(NewGroup.MEMBERS, new Membership(keys));
    NewByzantineLog.writeMemoryKeys(next, files);
    copy(file, FOLDER, files);

    Map<String, Object> yaml = load(file);
    yaml.put("memories", memories.stream().map(at -> Map.of("listen", at.toString())).toList());
    moveReplaced(group, (List<?>) Objects.requireNonNull(yaml.get("replicas")));
    Map<String, Object> section = map(yaml.get("byzantine"));
    section.put("members", NewGroup.MEMBERS);
    section.keySet().removeAll(Set.of("features", "limit-servers")); // They concern the old log.
    if (next.isOverRdma()) {
      section.put("memories", NewGroup.MEMORIES);
    }
    section.put("lying-memories", Integer.toString(next.lyingMemories()));
    section.put("fit-faults", Boolean.toString(next.fitsFaults()));
    section.put("succeeds", FOLDER + NewGroup.FILE);
    section.put("state", STATE);
    files.write(NewGroup.FILE, dump(yaml));
  }

  /** Gives replaced replicas their newest addresses, which no group file has. */
  private static void moveReplaced(Group newest, List<?> entries) {
    Successions.predecessor(newest).ifPresent(before -> moveReplaced(before, entries));
    Successions.replacement(newest)
        .filter(step -> !step.addresses().isEmpty())
        .ifPresent(step -> map(entries.get(step.replica() - 1)).putAll(step.addresses()));
  }

  /**
   * Copies the public files from which a log's identity follows, also those of its predecessors.
   */
  private static void copy(Path from, String folder, NewFiles files) throws IOException {
    Map<String, Object> yaml = load(from);
    Map<String, Object> section = map(yaml.get("byzantine"));
    Path members = from.resolveSibling(String.valueOf(section.put("members", NewGroup.MEMBERS)));
    files.write(folder + NewGroup.MEMBERS, Files.readAllBytes(members));
    for (Map.Entry<String, Value> note :
        Successions.notes(Group.readAsWritten(from, null)).entrySet()) {
      files.write(folder + note.getKey(), note.getValue().toBytes());
    }
    Object earlier = section.replace("succeeds", FOLDER + NewGroup.FILE);
    if (earlier != null) {
      copy(from.resolveSibling(earlier.toString()), folder + FOLDER, files);
    }
    files.write(folder + NewGroup.FILE, dump(yaml));
  }

  /** All values stay texts, so a run such as {@code 1.10} keeps its name. */
  private static Map<String, Object> load(Path file) {
    return map(
        new Load(LoadSettings.builder().setSchema(new FailsafeSchema()).build())
            .loadFromString(InputFile.read(file, FILE_BYTES_MAX)));
  }

  private static String dump(Map<String, Object> yaml) {
    return new Dump(
            DumpSettings.builder()
                .setSchema(new FailsafeSchema())
                .setDefaultFlowStyle(FlowStyle.BLOCK)
                .setIndicatorIndent(2)
                .setIndentWithIndicator(true)
                .build())
        .dumpToString(yaml);
  }

  @SuppressWarnings("unchecked") // the group's parser has checked the file
  private static Map<String, Object> map(@Nullable Object node) {
    return (Map<String, Object>) Objects.requireNonNull(node);
  }

  /** The members' machines and one for all clients, each with the files that change there. */
  static List<Machine> machines(NewGroup next, List<String> written) {
    List<Machine> machines = new ArrayList<>();
    int members = next.memoryHosts().size();
    // The machines of an earlier group have the shared certificate, and would keep using it.
    boolean hasRoles = written.contains(NewGroup.MEMBERS_CLIENT.keyFile());
    Holder caller = hasRoles ? NewGroup.MEMBERS_CLIENT : new Holder("client", List.of());
    String status = "client --group " + NewGroup.FILE + " status";
    for (Machine machine : next.machines(caller).subList(0, members + 1)) {
      List<String> files = new ArrayList<>(written);
      files.removeIf(name -> !name.startsWith(FOLDER) && !machine.files().contains(name));
      if (machines.size() < next.hosts().size()) {
        files.add(STATE);
      }
      machines.add(
          machines.size() < members
              ? new Machine(
                  machine.name(),
                  files,
                  machine.command().replace(" --join " + NewOrderers.BLOCK, ""))
              : new Machine(
                  hasRoles ? "the administrator" : "clients and learners", files, status));
    }
    for (String file : written) {
      String name = file.replaceFirst("^" + Credentials.CLIENTS + "/(.*)[.]crt$", "$1");
      if (!name.equals(file) && !name.equals(Credentials.OF_MEMBERS)) {
        List<String> own = Holder.of(name, ClientIdentity.Role.MONITOR).needs(true);
        own.add(NewGroup.MEMBERS);
        List<String> files = new ArrayList<>(written);
        files.removeIf(each -> !each.startsWith(FOLDER) && !own.contains(each));
        machines.add(new Machine("the client " + name, files, status));
      }
    }
    return machines;
  }

  /** Prints the steps of the move. Without machines, the group is on this one. */
  void report(PrintWriter out, Path directory, NewGroup next, List<Machine> machines) {
    String successor = directory.resolve(NewGroup.FILE).toString();
    out.printf("Wrote %s: the successor of %s.%nIt trusts %s.%n", successor, file, next.trusts());
    out.println(
        "\nEnd the running group, which writes " + STATE + ". Then stop all its processes:");
    out.println(
        "  "
            + CommandLineText.line(
                List.of("client", "--group", file.toString(), "hand-over", successor)));
    out.println("\nCopy the new files over the old ones, and start the group again:");
    if (machines.isEmpty()) {
      String home = String.valueOf(file.toAbsolutePath().getParent());
      out.println(
          "  cp -R "
              + CommandLineText.quoted(directory + "/.")
              + " "
              + CommandLineText.quoted(home));
      out.println("  " + CommandLineText.line(List.of("up", home)));
    }
    machines.forEach(machine -> machine.print(out));
    if (next.isOrdering()) {
      out.println("\nThe channels need no update. " + NewOrderers.gateway(next.hosts().size()));
    }
  }
}
