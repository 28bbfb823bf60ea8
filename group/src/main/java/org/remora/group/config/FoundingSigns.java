package org.remora.group.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.remora.memory.disk.IdentityFile;
import org.remora.memory.files.IoErrors;
import org.remora.memory.internal.LogIdentity;
import org.remora.socket.host.JournalCheck;

/**
 * Finds the signs that a group has had a log, for a member that starts empty. A sign never keeps
 * the member from joining a log. So members may share a directory, and a new one may start there.
 */
public final class FoundingSigns {
  private FoundingSigns() {}

  /** Why a replica of the crash log may found a log only on request; empty if it needs none. */
  public static String ofCrashLog(GroupFile file, int self) throws IOException {
    String ofGroup = "%08x-".formatted(file.id());
    for (Path member : otherMembers(file, self)) {
      Path store = member.resolve("replica");
      try {
        if (IdentityFile.read(store).filter(log -> log.startsWith(ofGroup)).isPresent()) {
          return besideStore(store);
        }
      } catch (IOException e) {
        return store + " may hold this group's log (" + e.getMessage() + ")";
      }
    }
    for (int memory = 1; memory <= file.memories().size(); memory++) {
      Path journal = file.journalOf(memory);
      boolean isElsewhere =
          !Objects.equals(
              file.memories().get(memory - 1).host(), file.replicas().get(self - 1).host());
      if (isElsewhere && journal != null && logOf(journal).startsWith(ofGroup)) {
        return besideStore(journal);
      }
    }
    if (file.id() == 0) {
      return "";
    }
    return Files.exists(note(file))
        ? note(file) + " shows that the group was founded before"
        : unwritableFolder(file, "replica-" + self);
  }

  /** The log that a journal belongs to; empty if there is none, or its memory runs. */
  private static String logOf(Path journal) {
    try {
      long log = Files.exists(journal) ? JournalCheck.of(journal, (region, value) -> {}).log() : 0;
      return LogIdentity.isLog(log) ? LogIdentity.text(log) : "";
    } catch (IOException inUse) {
      return ""; // A running memory refuses a second log by itself.
    }
  }

  /** It is next to the group file, so that it outlives the loss of the data's disk. */
  static Path note(GroupFile file) {
    return file.beside("group-%08x.founded".formatted(file.id())).toAbsolutePath();
  }

  /** Whether the group comes from a file, and not from a program. */
  static boolean hasFolder(GroupFile file) {
    return file.hasFile() && Files.isRegularFile(file.file());
  }

  static String besideStore(Path store) {
    return store + " holds this group's log, so check that each member has its own volume";
  }

  /** The folders of the other members in this one's directory, sorted by name. */
  static List<Path> otherMembers(GroupFile file, int self) throws IOException {
    Path directory = file.directory();
    return directory == null
        ? List.of()
        : children(directory, "member-\\d+").stream()
            .filter(member -> !member.endsWith("member-" + self))
            .toList();
  }

  /** The entries of a directory whose names match, sorted; none if it cannot be listed. */
  static List<Path> children(Path directory, String names) throws IOException {
    if (!Files.isDirectory(directory) || !Files.isReadable(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(each -> String.valueOf(each.getFileName()).matches(names))
          .sorted()
          .toList();
    }
  }

  /**
   * Why a missing note beside the group file proves nothing; empty if a note can be written there.
   * It tries a write, because the permissions do not show a full disk.
   *
   * @param writer a name that no other member in this folder uses
   */
  static String unwritableFolder(GroupFile file, String writer) {
    if (!hasFolder(file)) {
      return "";
    }
    Path probe = file.beside(".probe-" + writer).toAbsolutePath();
    try {
      try {
        Files.writeString(probe, writer);
      } finally {
        Files.deleteIfExists(probe);
      }
      return "";
    } catch (IOException e) {
      return "%s cannot be written (%s), so nothing shows whether the group is new"
          .formatted(probe.getParent(), IoErrors.cause(e, "it does not exist"));
    }
  }
}
