package org.remora.apps.group;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.admin.AdminException;
import org.remora.admin.SignedClient;
import org.remora.admin.signed.Succession;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.OutputFile;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.byzantine.keys.PublicKey;
import org.remora.group.Group;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.Replacement;
import org.remora.group.config.Successions;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.ParentCommand;

/** The steps that {@code replace-replica} and {@code replace-memory} share. */
abstract class Replace implements Callable<Integer> {
  @ParentCommand private ClientCommand parent;
  @Mixin private Revocation revocation;

  /** The name of the member's key and certificate. */
  abstract String member();

  abstract int number();

  /** The file with the public key of the new replica; null to generate a key. */
  @Nullable Path givenKey() {
    return null;
  }

  /**
   * The replacement that the options ask for. {@code keys} gives a new key by its member's name.
   */
  abstract Replacement describe(Group file, Function<String, PublicKey> keys, Set<String> revoked);

  final Replacement.Memory newMemory(
      Group file, Function<String, PublicKey> keys, @Nullable String listen) {
    file.number("the number of the memory", number(), file.memories().size());
    boolean hasKey = ByzantineGroup.of(file).hasMemoryKeys();
    return new Replacement.Memory(
        number(), hasKey ? keys.apply("memory-" + number()) : null, listen);
  }

  @Override
  public Integer call() {
    ClientKeys.administered(parent.group());
    Group file = parent.newest();
    ByzantineGroup now = ClientKeys.administered(file);
    now.ofClient(now.log().administrator()); // no key is generated without the administrator's
    boolean isDone = isUnconfirmed(file);
    ByzantineGroup old =
        isDone ? ByzantineGroup.of(Successions.predecessor(file).orElseThrow()) : now;
    Function<String, PublicKey> keys = name -> Succession.newKey(old, name);
    Replacement replacement =
        isDone
            ? Successions.replacement(file).orElseThrow()
            : checked(file, keys, revocation.hashes(file, checked(file, keys, Set.of())));
    if (!isDone) { // Both refuse a mistake before the marker is written.
      var unusedGroup = Successions.after(file, replacement);
      var unusedNote = Succession.note(file, replacement);
    }
    mark(old, true);
    return parent.answered(() ->
        confirm(
            isDone ? file : Succession.end(file, replacement, parent.timeout()),
            old,
            replacement,
            isDone));
  }

  /** Issues the new certificates, and waits for an answer of the successor. */
  private int confirm(Group running, ByzantineGroup old, Replacement replacement, boolean isDone)
      throws AdminException, InterruptedException {
    Path keyFile = Objects.requireNonNullElse(givenKey(), old.newKeyFile(member()));
    List<String> files = new ArrayList<>();
    if (replacement.key() != null) {
      files.add(givenKey() == null ? "" + keyFile : "its private key as " + member() + ".pem");
    }
    if (replacement.memory() != null && old.hasMemoryKeys()) {
      files.add("" + old.newKeyFile("memory-" + number()));
    }
    files.addAll(revocation.issue(running, replacement));
    String advice =
        "Start the new "
            + replacement.members()
            + " with "
            + String.join(", ", files)
            + " beside the other files of a member, unless that is done";
    try (SignedClient client =
        SignedClient.of(running, old.log().administrator(), parent.timeout())) {
      client.clients(); // Every service answers this, unlike a question to its state machine.
    } catch (AdminException e) {
      throw new AdminException(
          "the replacement is decided, but the group does not answer yet. "
              + advice
              + ", and see the members' messages. "
              + e.getMessage());
    }
    mark(old, false);
    if (running.lyingMemories() > 0 && replacement.memory() == null) {
      advice += ". No memory was replaced: if the old machine had one, run 'replace-memory'";
    }
    return parent.print(
        object -> {
          object.writeNumberProperty("replaced", number());
          if (replacement.key() != null || old.hasMemoryKeys()) {
            object.writeStringProperty("file", keyFile.toString());
          }
          object.writeNumberProperty("revoked", replacement.revoked().size());
        },
        (replacement.key() == null ? "Memory " : "Replica ")
            + number()
            + (isDone
                ? " was replaced by the previous command, and this one has changed nothing. "
                : " is replaced, and the group answers again. ")
            + advice);
  }

  private Replacement checked(Group file, Function<String, PublicKey> keys, Set<String> revoked) {
    try {
      return describe(file, keys, revoked);
    } catch (IllegalArgumentException e) {
      throw new BadInputException("--" + e.getMessage());
    }
  }

  /**
   * Whether this same command has made the last replacement and then failed. Another replacement
   * would end the new keys, which may be in use already.
   */
  private boolean isUnconfirmed(Group file) {
    Replacement last = Successions.replacement(file).orElse(null);
    if (last == null || last.resize() != null || !last.revoked().containsAll(revocation.given())) {
      return false;
    }
    Group before = Successions.predecessor(file).orElseThrow();
    ByzantineGroup old = ByzantineGroup.of(before);
    // A key that is still here must be the one in use: another command may have come first.
    Function<String, PublicKey> keys =
        name -> {
          Replacement.Memory memory = last.memory();
          PublicKey used = memory != null && name.startsWith("memory") ? memory.key() : last.key();
          return Files.exists(old.newKeyFile(name))
              ? ClientKeys.generate(old.newKeyFile(name))
              : Objects.requireNonNullElse(used, PrivateKey.generate().publicKey());
        };
    return (givenKey() != null || Files.exists(marker(old)))
        && last.equals(checked(before, keys, last.revoked()));
  }

  private Path marker(ByzantineGroup old) {
    return Path.of(old.newKeyFile(member()) + ".pending");
  }

  /** An empty file among the keys says that its command has not succeeded yet. */
  private void mark(ByzantineGroup old, boolean isPending) {
    try {
      if (givenKey() == null && isPending) {
        Files.write(marker(old), new byte[0]);
      } else if (givenKey() == null) {
        Files.deleteIfExists(marker(old));
      }
    } catch (IOException e) {
      throw OutputFile.notWritable("keys", marker(old), OutputFile.reason(e));
    }
  }
}
