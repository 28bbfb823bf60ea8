package org.remora.apps.init;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.remora.apps.init.NewGroup.Machine;
import org.remora.apps.init.NewOrderers.ChannelText;

/** The keys, settings and texts in which a {@link NewGroup} depends on its log. */
sealed interface NewLog permits NewCrashLog, NewByzantineLog {
  /** The section {@code tls} of the group file. */
  String TLS_YAML = "tls:\n  stores: " + NewGroup.CERTIFICATES + "\n";

  /** How many memories may lie. */
  default int lyingMemories() {
    return 0;
  }

  /** The names in the directory that it uses besides {@link NewGroup#NAMES}. */
  default List<String> names(NewGroup group) {
    return List.of();
  }

  /** Writes the certificates, keys and tokens of all members and clients. */
  void writeCredentials(NewGroup group, NewFiles files, Duration lifetime, List<String> aliases)
      throws IOException;

  /** The lines of the group file that name those files. */
  String credentialsYaml(NewGroup group);

  /** The lines that identify the group. A Byzantine group is identified by its keys. */
  default String identityYaml() {
    return "";
  }

  /** The lines that say when a write counts as kept, if the log offers a choice. */
  default String durabilityYaml() {
    return "";
  }

  /** The further files that every member and client needs. */
  default List<String> publicFiles() {
    return List.of();
  }

  /** The further files for the machine of these members, such as {@code process-1}. */
  List<String> memberKeys(NewGroup group, String... members);

  /** The machines of the administrator, and of the clients with signing keys. */
  List<Machine> keyHolders(NewGroup group);

  /** The machines of the applications that need no signing key. */
  default List<Machine> applications(NewGroup group) {
    return List.of();
  }

  /** The verb for a faulty machine. */
  String fault();

  /** Describes the channel of an ordering service. */
  ChannelText channel(NewGroup group);

  /** Prints any warning about a group whose members are all on this machine. */
  default void reportTrial(PrintWriter out) {}

  /** Names the files that no member may get, besides those of the authority. */
  default void reportSecrets(PrintWriter out, Path directory) {}
}
