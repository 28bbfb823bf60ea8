package org.remora.apps.group;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.remora.admin.AdminClient;
import org.remora.admin.AdminException;
import org.remora.admin.SignedClient;
import org.remora.admin.signed.Follower;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.OutputFile;
import org.remora.byzantine.keys.PublicKey;
import org.remora.byzantine.log.SignedNote;
import org.remora.group.Group;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.Replacement;
import org.remora.group.config.Successions;
import org.remora.memory.Value;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** The action {@code remora client replace-replica}. */
@Command(
    name = "replace-replica",
    description =
        "Gives a replica of a running Byzantine group a new key, and new addresses if it moves. The"
            + " other members and the clients follow by themselves, within seconds; no group file changes."
            + " Then start the new replica with the old number. Needs the key of the administrator."
            + " If it fails, run it again.",
    sortOptions = false,
    footer = {
      "",
      "Examples:",
      "  remora client --group demo/group.yaml replace-replica 3",
      "  remora client --group demo/group.yaml replace-replica 3 \\",
      "    --listen tcp:d:7101 --clients tcp:d:7201"
    })
final class ReplaceReplica implements Callable<Integer> {
  private static final long POLL_MILLIS = 200;

  @ParentCommand private ClientCommand parent;

  @Parameters(paramLabel = "REPLICA", description = "The number of the replica.")
  private int replaced;

  @Option(
      names = "--key",
      paramLabel = "PUBLIC.pem",
      description =
          "The public key of the new replica. Without it, a key is generated in the group's directory of keys.")
  private @Nullable Path key;

  @Option(names = "--listen", paramLabel = "ADDRESS", description = "Its new address for members.")
  private @Nullable String listen;

  @Option(names = "--clients", paramLabel = "ADDRESS", description = "Its new address for clients.")
  private @Nullable String clients;

  @Option(names = "--admin", paramLabel = "ADDRESS", description = "Its new admin port.")
  private @Nullable String admin;

  @Option(
      names = "--learners",
      paramLabel = "ADDRESS",
      description = "Its new address for learners, in a group over RDMA.")
  private @Nullable String learners;

  /** A Byzantine group after all replacements that its replicas report now. */
  static Group newest(Group file) {
    Follower follower = Follower.ofClient(file);
    try {
      poll(follower);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // ends the next wait of the command
    }
    return follower.group();
  }

  private static boolean poll(Follower follower) throws InterruptedException {
    try {
      return follower.poll();
    } catch (IOException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public Integer call() {
    ClientKeys.administered(parent.group());
    Group file = parent.newest();
    ByzantineGroup old = ClientKeys.administered(file);
    file.number("REPLICA", replaced, file.replicas().size());
    old.ofClient(old.log().administrator()); // no key is generated without the administrator's
    Optional<Path> unconfirmed = key == null ? unconfirmed(file) : Optional.empty();
    Path keyFile = key == null ? unconfirmed.orElse(old.newKeyFile(replaced)) : key;
    Replacement replacement =
        unconfirmed.isPresent()
            ? Successions.replacement(file).orElseThrow()
            : replacement(key == null ? ClientKeys.generate(keyFile) : ClientKeys.load(keyFile));
    Group next = Successions.after(file, replacement);
    if (Value.of(replacement.note()).length() > SignedNote.noteBytes(old.log())) {
      throw new BadInputException(
          "the group's 'chunk-bytes' is too small for a replacement; use 'hand-over'");
    }
    mark(keyFile, true);
    return parent.answered(
        () -> {
          boolean isDone = Successions.replacement(file).equals(Optional.of(replacement));
          Group running = isDone ? file : end(file, next, replacement);
          try (SignedClient client =
              SignedClient.of(running, old.log().administrator(), parent.timeout())) {
            client.clients(); // Every service answers this, unlike a question to its state machine.
          } catch (AdminException e) {
            throw new AdminException(
                "the replacement is decided, but the group does not answer yet. "
                    + advice(keyFile)
                    + ", and see the members' messages. "
                    + e.getMessage());
          }
          mark(keyFile, false);
          return parent.print(
              object -> {
                object.writeNumberField("replaced", replaced);
                object.writeStringField("file", keyFile.toString());
              },
              "Replica "
                  + replaced
                  + (isDone
                      ? " was replaced by the previous command, and this one has changed nothing. "
                      : " is replaced, and the group answers again. ")
                  + advice(keyFile));
        });
  }

  /**
   * The key file of the last replacement, if this same command has made it and then failed. Another
   * replacement would end that key, which the new replica may be using already.
   */
  private Optional<Path> unconfirmed(Group file) {
    return Successions.replacement(file)
        .filter(last -> last.equals(replacement(last.key())))
        .flatMap(last -> Successions.predecessor(file))
        .map(before -> ClientKeys.administered(before).newKeyFile(replaced))
        .filter(keyFile -> Files.exists(marker(keyFile)))
        .filter(keyFile -> !Files.exists(keyFile) || isInUse(keyFile, file));
  }

  /** False for the key of a command that had no effect, while another one replaced the replica. */
  private static boolean isInUse(Path keyFile, Group file) {
    return ClientKeys.generate(keyFile).equals(Successions.replacement(file).orElseThrow().key());
  }

  private static Path marker(Path keyFile) {
    return Path.of(keyFile + ".pending");
  }

  /** An empty file beside a generated key says that its command has not succeeded yet. */
  private void mark(Path keyFile, boolean isPending) {
    try {
      if (key == null && isPending) {
        Files.write(marker(keyFile), new byte[0]);
      } else if (key == null) {
        Files.deleteIfExists(marker(keyFile));
      }
    } catch (IOException e) {
      throw OutputFile.notWritable("keys", marker(keyFile), OutputFile.reason(e));
    }
  }

  private String advice(Path keyFile) {
    return "Start the new replica with "
        + (key == null ? keyFile : "its private key as process-" + replaced + ".pem")
        + " among its keys, unless it runs already";
  }

  private Replacement replacement(PublicKey newKey) {
    Map<String, String> addresses = new TreeMap<>();
    Optional.ofNullable(listen).ifPresent(address -> addresses.put("listen", address));
    Optional.ofNullable(clients).ifPresent(address -> addresses.put("clients", address));
    Optional.ofNullable(admin).ifPresent(address -> addresses.put("admin", address));
    Optional.ofNullable(learners).ifPresent(address -> addresses.put("learners", address));
    try {
      return new Replacement(replaced, newKey, addresses);
    } catch (IllegalArgumentException e) {
      throw new BadInputException("--" + e.getMessage());
    }
  }

  /** Ends the log, and waits until f + 1 replicas have its final state. Returns the successor. */
  private Group end(Group file, Group next, Replacement replacement)
      throws AdminException, InterruptedException {
    ByzantineGroup successor = ClientKeys.administered(next);
    Follower follower = Follower.ofClient(file);
    long deadline = System.nanoTime() + parent.timeout().toNanos();
    try (SignedClient client =
        SignedClient.of(file, successor.log().administrator(), parent.timeout())) {
      var ended =
          client.beginHandOver(successor.log(), successor.verifier().group(), replacement.note());
      while (!poll(follower)) {
        if (ended.isCompletedExceptionally()) {
          throw new AdminException(ended.handle((state, why) -> AdminClient.reason(why)).join());
        }
        if (System.nanoTime() - deadline > 0) {
          throw new AdminException(
              "fewer than f + 1 replicas have confirmed the replacement in time. It may still happen:"
                  + " start the new replica, or run the same command again");
        }
        Thread.sleep(POLL_MILLIS);
      }
    }
    Group found = follower.group();
    if (!Successions.replacement(found).equals(Optional.of(replacement))) {
      throw new AdminException("another replacement came first; run the command again");
    }
    return found;
  }
}
