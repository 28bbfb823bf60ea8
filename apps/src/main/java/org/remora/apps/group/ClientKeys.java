package org.remora.apps.group;

import java.io.IOException;
import java.nio.file.CopyOption;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.Callable;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.remora.admin.Access;
import org.remora.admin.AdminException;
import org.remora.admin.SignedClient;
import org.remora.admin.signed.Follower;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.JsonArrays;
import org.remora.apps.common.OutputFile;
import org.remora.byzantine.keys.KeyFiles;
import org.remora.byzantine.keys.PublicKey;
import org.remora.group.Group;
import org.remora.group.config.ByzantineGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** The actions of {@code remora client} that list and change the clients of a Byzantine group. */
final class ClientKeys {
  private static final int COUNT_MAX = 65_536;

  private ClientKeys() {}

  /** The keys of a group that has an administrator. */
  static ByzantineGroup administered(Group file) {
    ByzantineGroup keys = file.toleratesLies() ? ByzantineGroup.of(file) : null;
    if (keys == null || keys.log().administrator() == 0) {
      throw new BadInputException(
          "this action needs a Byzantine group whose file has had the setting 'administrator' since its first start; "
              + file
              + " is not one");
    }
    return keys;
  }

  /** Reads a public key, and refuses one that cannot sign. */
  static PublicKey load(Path file) {
    PublicKey key;
    try {
      key = KeyFiles.loadPublic(file);
    } catch (NoSuchFileException e) {
      throw new BadInputException(file + " does not exist");
    } catch (IOException e) {
      throw new BadInputException(
          "cannot read a public key: "
              + e.getMessage()
              + "; 'openssl pkey -pubout -in PRIVATE.pem' prints one");
    }
    if (!key.isOfPrimeOrder()) {
      throw new BadInputException(file + ": this is no valid Ed25519 key; generate a new one");
    }
    return key;
  }

  /**
   * The public key of a new private key, which is on the disk before the group learns of it. If an
   * interrupted command has left the file, its key is used, because the group may have it already.
   */
  static PublicKey generate(Path file) {
    try {
      return ByzantineGroup.keyAt(file);
    } catch (IOException e) {
      throw OutputFile.notWritable("keys", file, OutputFile.reason(e));
    }
  }

  static void rename(Path key, Path target, CopyOption... options) {
    try {
      Files.move(key, target, options);
    } catch (IOException e) {
      throw new BadInputException(
          "the group has the key "
              + key
              + " now, but it cannot be renamed to "
              + target
              + ": "
              + OutputFile.reason(e));
    }
  }

  /** An action of the administrator, whose key must be on this machine. */
  abstract static class Action implements Callable<Integer> {
    @ParentCommand ClientCommand parent;

    abstract int act(ByzantineGroup keys, SignedClient administrator)
        throws AdminException, InterruptedException;

    @Override
    public Integer call() {
      Group file = parent.group();
      ByzantineGroup keys = administered(file);
      try (SignedClient client =
          SignedClient.of(file, keys.log().administrator(), parent.timeout())) {
        return parent.answered(() -> act(keys, client));
      }
    }
  }

  @Command(
      name = "add-client",
      description =
          "Adds clients to a running Byzantine group, and prints their numbers. Needs the key of the"
              + " administrator. If it fails, run it again.",
      footer = {
        "",
        "Examples:",
        "  remora client --group demo/group.yaml add-client",
        "  remora client --group demo/group.yaml add-client alice.pub bob.pub"
      })
  static final class Add extends Action {
    @Parameters(
        paramLabel = "PUBLIC.pem",
        description =
            "The clients' public keys. Without one, a key is generated as client-N.pem in the group's directory of keys.")
    private List<Path> files = new ArrayList<>();

    @Option(
        names = "--count",
        paramLabel = "N",
        description = "Generates the keys of so many clients.")
    private @Nullable Integer count;

    @Override
    int act(ByzantineGroup keys, SignedClient administrator)
        throws AdminException, InterruptedException {
      if (count != null && (!files.isEmpty() || count < 1 || count > COUNT_MAX)) {
        throw new BadInputException(
            "--count must be from 1 to " + COUNT_MAX + ", and excludes files of keys");
      }
      Map<PublicKey, Path> sources = new LinkedHashMap<>();
      files.forEach(file -> sources.putIfAbsent(load(file), file));
      for (int i = 1; files.isEmpty() && i <= Objects.requireNonNullElse(count, 1); i++) {
        Path file = keys.keyFile("new-client-" + i);
        sources.put(generate(file), file);
      }
      Map<Integer, Path> added = new LinkedHashMap<>();
      administrator.addClients(
          List.copyOf(sources.keySet()), (key, number) -> added.put(number, sources.get(key)));
      // Only now, so that the same command completes one that has failed, and adds no further
      // clients.
      if (files.isEmpty()) {
        added.replaceAll((number, file) -> {
          Path target = keys.keyFile("client-" + number);
          rename(file, target);
          return target;
        });
      }
      return parent.print(
          object ->
              JsonArrays.objects(
                  object,
                  "added",
                  added.entrySet(),
                  each -> {
                    object.writeNumberProperty("client", each.getKey());
                    object.writeStringProperty("file", each.getValue().toString());
                  }),
          lines(added, (number, file) -> "client " + number + " has the key " + file));
    }
  }

  private static <T> String lines(Map<Integer, T> clients, BiFunction<Integer, T, String> line) {
    return String.join(
        System.lineSeparator(),
        clients.entrySet().stream()
            .map(each -> line.apply(each.getKey(), each.getValue()))
            .toList());
  }

  @Command(
      name = "remove-client",
      description =
          "Removes a client from a running Byzantine group, for good. Needs the key of the administrator.",
      footer = {"", "Examples:", "  remora client --group demo/group.yaml remove-client 2"})
  static final class Remove extends Action {
    @Parameters(paramLabel = "CLIENT", description = "The number of the client.")
    private int removed;

    @Override
    int act(ByzantineGroup keys, SignedClient administrator)
        throws AdminException, InterruptedException {
      administrator.removeClient(removed);
      return parent.print(
          object -> object.writeNumberProperty("removed", removed),
          "client " + removed + " is removed");
    }
  }

  @Command(
      name = "rekey-client",
      description =
          "Gives a client of a running Byzantine group a new key, and ends its old one. Needs the key of the"
              + " administrator, and can replace that, too. If it fails, run it again.",
      footer = {"", "Examples:", "  remora client --group demo/group.yaml rekey-client 2"})
  static final class Rekey extends Action {
    @Parameters(index = "0", paramLabel = "CLIENT", description = "The number of the client.")
    private int changed;

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "PUBLIC.pem",
        description =
            "The new public key. Without it, a key is generated, and replaces client-N.pem in the group's directory of keys.")
    private @Nullable Path given;

    @Override
    int act(ByzantineGroup keys, SignedClient administrator)
        throws AdminException, InterruptedException {
      Path file = given == null ? keys.keyFile("client-" + changed) : given;
      String name = "new-key-of-client-" + changed;
      Path generated = keys.keyFile(name);
      boolean resumes = given == null && Files.exists(generated);
      PublicKey key = given == null ? generate(generated) : load(file);
      try {
        administrator.rekeyClient(changed, key);
      } catch (AdminException e) {
        if (!resumes || changed != keys.log().administrator()) {
          throw e;
        }
        // The interrupted command may have ended the key with which this one has signed.
        Group group = parent.newest();
        ByzantineGroup newest = administered(group);
        try (SignedClient renewed =
            new SignedClient(
                newest.log(),
                changed,
                newest.ofClientKey(name),
                Follower.ports(group),
                parent.timeout(),
                Access.ofClient(group))) {
          renewed.rekeyClient(changed, key);
        }
      }
      if (given == null) {
        rename(generated, file, StandardCopyOption.ATOMIC_MOVE);
      }
      return parent.print(
          object -> {
            object.writeNumberProperty("client", changed);
            object.writeStringProperty("file", file.toString());
          },
          "client " + changed + " has the key " + file);
    }
  }

  @Command(
      name = "clients",
      description =
          "Prints the number and public key of each client of a Byzantine group. Needs the key of the administrator.",
      footer = {"", "Examples:", "  remora client --group demo/group.yaml clients"})
  static final class Listing extends Action {
    @Override
    int act(ByzantineGroup keys, SignedClient administrator)
        throws AdminException, InterruptedException {
      SortedMap<Integer, PublicKey> clients = administrator.clients();
      return parent.print(
          object -> {
            object.writeObjectPropertyStart("clients");
            for (Map.Entry<Integer, PublicKey> each : clients.entrySet()) {
              object.writeStringProperty(each.getKey().toString(), each.getValue().toString());
            }
            object.writeEndObject();
          },
          lines(clients, (number, key) -> number + " " + key));
    }
  }
}
