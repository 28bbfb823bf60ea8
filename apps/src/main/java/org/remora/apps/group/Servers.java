package org.remora.apps.group;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.admin.AdminException;
import org.remora.admin.SignedClient;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.CommandLineText;
import org.remora.apps.common.JsonArrays;
import org.remora.apps.common.OutputFile;
import org.remora.byzantine.keys.PublicKey;
import org.remora.coordination.ServerRights;
import org.remora.group.Group;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.ListenAddress;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.memory.files.DurableFiles;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The actions of {@code remora client} for the servers of a Byzantine coordination service: its
 * learners, and the identities that each server may assert for its clients.
 */
public final class Servers {
  /** All that clients can log in as, except for the superuser. */
  public static final List<String> LOGINS = List.of("digest:*", "ip:*", "sasl:*", "x509:*");

  private static final List<String> SESSIONS_ONLY = List.of("world:anyone");
  private static final String SERVER = "A learner's name, replica-N, or client-N.";
  private static final String IDENTITIES =
      "SCHEME:ID or SCHEME:*, where SCHEME is digest, ip, sasl or x509; super for the superuser and"
          + " for imports; world:anyone for sessions without a login.";

  private Servers() {}

  /**
   * Lets the learners assert all {@link #LOGINS}, except those that the administrator has named
   * before. Needs the administrator's key.
   *
   * @return the names of the learners that have got these rights
   */
  public static List<String> allowLogins(Group file, List<LearnerFile> learners, Duration wait)
      throws AdminException, InterruptedException {
    List<String> allowed = new ArrayList<>();
    int administrator = ClientKeys.administered(file).log().administrator();
    try (SignedClient client = SignedClient.of(file, administrator, wait)) {
      Map<Origin, List<String>> named = ServerRights.parse(client.read(ServerRights.QUESTION));
      for (LearnerFile learner : learners) {
        if (!named.containsKey(Origin.client(learner.client()))) {
          send(client, command(Origin.client(learner.client()), LOGINS));
          allowed.add(learner.name());
        }
      }
    }
    return allowed;
  }

  private static Value command(Origin server, List<String> identities) {
    try {
      return ServerRights.command(server, identities);
    } catch (IllegalArgumentException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    }
  }

  private static void send(SignedClient administrator, Value command)
      throws AdminException, InterruptedException {
    if (!ServerRights.isAccepted(administrator.append(command))) {
      throw new AdminException("the service has refused these rights, and has changed nothing");
    }
  }

  private static String describe(List<String> identities) {
    return identities.isEmpty()
        ? "may open no session"
        : "may assert " + String.join(" ", identities);
  }

  /** An action of the administrator of a coordination service. */
  abstract static class Action extends ClientKeys.Action {
    @Override
    public Integer call() {
      Group file = parent.group();
      if (!LearnerFile.areUsedBy(file)) {
        throw new BadInputException(
            "this action needs a group with 'service: coordination' and the section 'byzantine'; "
                + file
                + " is not one");
      }
      return super.call();
    }

    Path groupFile() {
      return parent.group().file();
    }

    Origin origin(String server) {
      if (server.matches("replica-[0-9]{1,9}")) {
        Group file = parent.newest();
        int number = Integer.parseInt(server.substring("replica-".length()));
        return Origin.replica(file.number("N in replica-N", number, file.replicas().size()));
      }
      return Origin.client(
          server.matches("client-[1-9][0-9]{0,8}")
              ? Integer.parseInt(server.substring("client-".length()))
              : LearnerFile.read(groupFile(), server).client());
    }

    int set(SignedClient administrator, String server, List<String> identities)
        throws AdminException, InterruptedException {
      int administratorKey = ClientKeys.administered(parent.group()).log().administrator();
      Origin origin = origin(server);
      if (origin.equals(Origin.client(administratorKey))) {
        throw new BadInputException(server + " is the administrator, whose key has all rights");
      }
      Value command = command(origin, identities);
      // The rights would go unnoticed to the client that gets this number later.
      if (!identities.isEmpty()
          && origin.kind() == Origin.Kind.CLIENT
          && !administrator.clients().containsKey(origin.number())) {
        throw new BadInputException(
            "the group has no client " + origin.number() + "; 'remora client servers' lists all");
      }
      send(administrator, command);
      return parent.print(
          object -> {
            object.writeStringProperty("server", server);
            JsonArrays.strings(object, "identities", identities);
          },
          server + " " + describe(identities));
    }
  }

  @Command(
      name = "add-learner",
      description =
          "Adds a learner to a running Byzantine coordination service, and writes its file and key."
              + " Needs the key of the administrator. If it fails, run it again.",
      sortOptions = false,
      footer = {
        "",
        "Examples:",
        "  remora client --group demo/group.yaml add-learner shop",
        "  remora client --group demo/group.yaml add-learner mail 'digest:*' \\",
        "    --clients 2182"
      })
  static final class AddLearner extends Action {
    @Parameters(index = "0", paramLabel = "NAME", description = "The name of the learner.")
    private String name = "";

    @Parameters(
        index = "1..*",
        paramLabel = "IDENTITY",
        description = "The identities that it may assert, as for 'allow'; by default no login.")
    private List<String> identities = new ArrayList<>();

    @Option(
        names = "--clients",
        paramLabel = "PORT",
        description =
            "Its address for clients: PORT of its own machine, or tcp:HOST:PORT; 2181 by default.")
    private String clients = LearnerFile.CLIENTS_DEFAULT;

    @Option(
        names = "--key",
        paramLabel = "PUBLIC.pem",
        description =
            "Its public key. Without it, a key is generated as client-N.pem in the group's directory of keys.")
    private @Nullable Path given;

    @Override
    int act(ByzantineGroup keys, SignedClient administrator)
        throws AdminException, InterruptedException {
      Path file = LearnerFile.path(groupFile(), name);
      Path generated = keys.keyFile("new-learner-" + name);
      List<String> rights = identities.isEmpty() ? SESSIONS_ONLY : identities;
      check(file, generated, rights);
      PublicKey key = given == null ? ClientKeys.generate(generated) : ClientKeys.load(given);
      int[] added = new int[1];
      administrator.addClients(List.of(key), (same, number) -> added[0] = number);
      int client = added[0];
      checkOwn(keys, client);
      send(administrator, command(Origin.client(client), rights));
      write(file, LearnerFile.text(client, clients));
      // Last, so that the same command completes one that has failed.
      Path keyFile = keys.keyFile("client-" + client);
      if (given == null) {
        ClientKeys.rename(generated, keyFile);
      }
      return parent.print(
          object -> {
            object.writeStringProperty("learner", name);
            object.writeNumberProperty("client", client);
            object.writeStringProperty("file", file.toString());
            object.writeStringProperty("key", keyFile.toString());
          },
          ("Learner %s is client %d, and %s.%nIts machine needs %s, its private key as %s, the group"
                  + " file, 'members' and the clients' certificate. Start it there:%n  %s")
              .formatted(
                  name,
                  client,
                  describe(rights),
                  file,
                  keyFile,
                  CommandLineText.line(
                      List.of("coordination", "--group", "" + groupFile(), "--learner", name))));
    }

    /** Refuses bad input before anything is changed. */
    private void check(Path file, Path generated, List<String> rights) {
      if (Files.exists(file) && (given != null || Files.notExists(generated))) {
        throw new BadInputException(
            "learner " + name + " exists already (" + file + "); 'allow' changes its identities");
      }
      try {
        ListenAddress.forClients(clients);
      } catch (IllegalArgumentException e) {
        throw new BadInputException("--clients: " + e.getMessage());
      }
      command(Origin.client(1), rights);
    }

    /** A given key may be that of a client already. Two learners with one key stop each other. */
    private void checkOwn(ByzantineGroup keys, int client) {
      boolean isTaken =
          client == keys.log().administrator()
              || LearnerFile.all(groupFile()).stream()
                  .anyMatch(other -> other.client() == client && !other.name().equals(name));
      if (isTaken) {
        throw new BadInputException(
            "this is the key of client " + client + ", but a learner needs a key of its own");
      }
    }

    private static void write(Path file, String text) {
      Path draft = file.resolveSibling(file.getFileName() + ".part");
      try {
        DurableFiles.createDirectories(Objects.requireNonNull(file.getParent()));
        Files.deleteIfExists(draft);
        DurableFiles.replace(file, draft, out -> out.write(text.getBytes(UTF_8)));
      } catch (IOException e) {
        throw OutputFile.notWritable("the learner's file", file, OutputFile.reason(e));
      }
    }
  }

  @Command(
      name = "remove-learner",
      description =
          "Removes a learner for good, and deletes its file here. The learner stops, and its sessions"
              + " expire. Needs the key of the administrator. If it fails, run it again.",
      footer = {"", "Examples:", "  remora client --group demo/group.yaml remove-learner shop"})
  static final class RemoveLearner extends Action {
    @Parameters(paramLabel = "NAME", description = "The name of the learner.")
    private String name = "";

    @Override
    int act(ByzantineGroup keys, SignedClient administrator)
        throws AdminException, InterruptedException {
      int client = LearnerFile.read(groupFile(), name).client();
      if (administrator.clients().containsKey(client)) {
        administrator.removeClient(client);
      }
      send(administrator, command(Origin.client(client), List.of()));
      Path file = LearnerFile.path(groupFile(), name);
      try {
        Files.delete(file);
      } catch (IOException e) {
        throw new BadInputException(
            "learner " + name + " is removed, but " + file + " is not: " + OutputFile.reason(e));
      }
      return parent.print(
          object -> {
            object.writeStringProperty("removed", name);
            object.writeNumberProperty("client", client);
          },
          "learner " + name + " (client " + client + ") is removed");
    }
  }

  @Command(
      name = "allow",
      description =
          "Sets the identities that a server of a Byzantine coordination service may assert for its"
              + " clients, in place of all earlier ones. Needs the key of the administrator.",
      footer = {
        "",
        "Examples:",
        "  remora client --group demo/group.yaml allow app 'digest:*' 'ip:*'",
        "  remora client --group demo/group.yaml allow replica-1 world:anyone"
      })
  static final class Allow extends Action {
    @Parameters(index = "0", paramLabel = "SERVER", description = SERVER)
    private String server = "";

    @Parameters(index = "1..*", arity = "1..*", paramLabel = "IDENTITY", description = IDENTITIES)
    private List<String> identities = new ArrayList<>();

    @Override
    int act(ByzantineGroup keys, SignedClient administrator)
        throws AdminException, InterruptedException {
      return set(administrator, server, identities);
    }
  }

  @Command(
      name = "deny",
      description =
          "Takes all rights from a server of a Byzantine coordination service. Needs the key of the"
              + " administrator.",
      footer = {"", "Examples:", "  remora client --group demo/group.yaml deny replica-1"})
  static final class Deny extends Action {
    @Parameters(paramLabel = "SERVER", description = SERVER)
    private String server = "";

    @Override
    int act(ByzantineGroup keys, SignedClient administrator)
        throws AdminException, InterruptedException {
      return set(administrator, server, List.of());
    }
  }

  @Command(
      name = "servers",
      description =
          "Prints the identities that each server of a Byzantine coordination service may assert."
              + " Needs the key of the administrator.",
      footer = {"", "Examples:", "  remora client --group demo/group.yaml servers"})
  static final class Listing extends Action {
    @Override
    int act(ByzantineGroup keys, SignedClient administrator)
        throws AdminException, InterruptedException {
      Map<Origin, List<String>> named =
          ServerRights.parse(administrator.read(ServerRights.QUESTION));
      Map<String, List<String>> all = new LinkedHashMap<>();
      for (int replica : ByzantineGroup.of(parent.newest()).log().replicas().stream().toArray()) {
        all.put("replica-" + replica, named.getOrDefault(Origin.replica(replica), List.of()));
      }
      Map<Integer, String> names = new LinkedHashMap<>();
      LearnerFile.all(groupFile()).forEach(learner -> names.put(learner.client(), learner.name()));
      for (int client : administrator.clients().keySet()) {
        if (client != keys.log().administrator()) {
          all.put(
              names.getOrDefault(client, "client-" + client),
              named.getOrDefault(Origin.client(client), SESSIONS_ONLY));
        }
      }
      List<String> lines = new ArrayList<>();
      all.forEach((server, identities) -> lines.add(server + " " + describe(identities)));
      return parent.print(
          object -> JsonText.write(Map.of("servers", all), object),
          String.join(System.lineSeparator(), lines));
    }
  }
}
