package org.remora.apps.init;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.remora.admin.AdminClient;
import org.remora.admin.signed.Succession;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.JsonArrays;
import org.remora.apps.common.OutputFile;
import org.remora.apps.common.Subcommand;
import org.remora.apps.group.Procedures;
import org.remora.apps.group.Revocation;
import org.remora.group.Group;
import org.remora.group.config.ClientToken;
import org.remora.group.config.Credentials;
import org.remora.group.config.NoteSignatures;
import org.remora.group.config.Revocations;
import org.remora.group.config.Seat;
import org.remora.group.config.Secrets;
import org.remora.socket.ClientIdentity;
import org.remora.socket.TlsSecurity;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code remora revoke} command: makes a running group refuse credentials for good. */
@Command(
    name = "revoke",
    description = "Makes a running group refuse the credential of a client or machine, for good.",
    footer = {
      "",
      "Open connections are refused too. A replica that is down learns of it from the others.",
      "Exit code: 0 if most unrevoked replicas have stored it, 1 if not, 2 for bad usage or bad input.",
      "",
      "Examples:",
      "  remora revoke shop orders",
      "  remora revoke shop machine-2"
    })
public final class RevokeCommand extends Subcommand {
  @Parameters(index = "0", paramLabel = "DIR", description = "The directory with group.yaml.")
  private Path directory = Path.of("");

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "NAME",
      description =
          "A client of 'remora issue', machine-N, memory-N for one that runs alone, 'client' for"
              + " the shared token, or the path of a .crt or .token file.")
  private List<String> names = new ArrayList<>();

  @Option(
      names = "--patience",
      paramLabel = "SECONDS",
      description = "How long to wait for each replica; 10 by default.")
  private int patience = 10;

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  RevokeCommand() {}

  /** The id of the certificate or token in a file. */
  static String idOf(Path file) {
    return file.toString().endsWith(".token")
        ? ClientToken.claim(Secrets.token(file)).orElseThrow().id()
        : TlsSecurity.keyHash(Revocation.read(file));
  }

  @Override
  public Integer call() throws InterruptedException {
    if (patience < 1) {
      throw new BadInputException("--patience must be at least 1, not " + patience);
    }
    Group read = Group.read(directory.resolve(NewGroup.FILE));
    Credentials credentials = Credentials.of(read);
    Map<String, String> holders = new LinkedHashMap<>();
    names.forEach(name -> holders.putAll(holders(read, name)));
    if (credentials.clientRole() != ClientIdentity.Role.ADMINISTRATOR) {
      throw new BadInputException("only an administrator can revoke; " + directory + " has none");
    }
    Group group = Procedures.of(read).newest();
    List<Revocations.Entry> entries = new ArrayList<>();
    holders.forEach((id, name) -> entries.add(NoteSignatures.revocation(group, id, name)));
    entries.forEach(credentials.revocations()::add); // So that no revoked token is sent.
    AdminClient client = AdminClient.of(group, group.admins(), 1, Duration.ofSeconds(patience));
    SortedMap<Integer, String> untold = new TreeMap<>();
    for (Revocations.Entry entry : entries) {
      untold.putAll(client.revoke(entry.toString()));
    }
    // This command refuses a revoked replica too, so it can never tell that one.
    long refused =
        untold.keySet().stream()
            .map(each -> "process-" + each)
            .filter(name -> holders.containsValue(name) || wasRevoked(group, name))
            .count();
    boolean holds =
        2 * (untold.size() - refused) < group.replicas().size() - group.removed().size() - refused;
    Path file = credentials.revocationFile().orElseThrow();
    try {
      // Safety: not before. Other commands overwrite the files of a credential in this list, and a
      // second attempt would then revoke its successor.
      if (holds) {
        credentials.revocations().save(file);
      }
    } catch (IOException e) {
      throw OutputFile.notWritable("the revocations", file, OutputFile.reason(e));
    }
    report(group, entries, untold, holds, file);
    return holds ? ExitCode.HOLDS : ExitCode.FAILS;
  }

  private static boolean wasRevoked(Group group, String name) {
    return Credentials.of(group)
        .certificateFile(name)
        .filter(file -> Files.exists(file) && Revocation.isRevoked(group, file))
        .isPresent();
  }

  /** By id, the holders that one argument stands for. */
  private Map<String, String> holders(Group group, String name) {
    Credentials credentials = Credentials.of(group);
    boolean tls = credentials.certificateFile("ca").isPresent();
    if (name.equals(ClientIdentity.SHARED) && !tls) {
      var _ = group.key(); // Without it, this machine would have no token left.
      return Map.of(credentials.token().flatMap(ClientToken::claim).orElseThrow().id(), name);
    }
    List<Path> files;
    if (name.matches(".*[.](crt|token)")) {
      files = List.of(Path.of(name));
    } else if (name.matches("(machine|memory)-[0-9]{1,4}")) {
      files = ofMachine(group, name).stream().map(each -> certificate(credentials, each)).toList();
    } else if (name.equals(ClientIdentity.SHARED)) {
      files = List.of(certificate(credentials, name));
    } else {
      files = List.of(credentials.clientFile(name, tls ? ".crt" : ".token"));
    }
    Map<String, String> holders = new LinkedHashMap<>();
    for (Path file : files) {
      if (!Files.exists(file)) {
        throw new BadInputException(
            file
                + ": no such file. Run this where the credential was made, or give its file's path");
      } else if (tls == file.toString().endsWith(".token")) {
        throw new BadInputException(
            file + ": this group uses " + (tls ? "certificates" : "tokens"));
      }
      holders.put(idOf(file), holderOf(file));
      refuseIfNeeded(group, file, idOf(file));
    }
    return Collections.unmodifiableMap(holders);
  }

  private static Path certificate(Credentials credentials, String name) {
    return credentials.certificateFile(name).orElseThrow();
  }

  private static List<String> ofMachine(Group group, String name) {
    if (Credentials.of(group).certificateFile("ca").isEmpty()) {
      throw new BadInputException(
          "without TLS all machines share one key, so change that: docs/operate/certificates.md");
    }
    return Succession.seats(group).stream()
        .filter(seat -> seat.name().equals(name.replace("machine-", "")))
        .findAny()
        .orElseThrow(() -> new BadInputException("the group has no " + name))
        .members();
  }

  private static String holderOf(Path file) {
    return file.toString().endsWith(".token")
        ? ClientToken.claim(Secrets.token(file)).orElseThrow().name()
        : Holder.nameIn(Authority.certificates(file).get(0));
  }

  /** Refuses a revocation that would lock the operator out, or that another command does better. */
  private static void refuseIfNeeded(Group group, Path file, String id) {
    Credentials credentials = Credentials.of(group);
    Procedures.of(group).checkRevocation(holderOf(file));
    List<Path> inUse = new ArrayList<>();
    credentials.certificateFile(ClientIdentity.SHARED).ifPresent(inUse::add);
    inUse.add(credentials.clientFile(Credentials.OF_MEMBERS, ".crt"));
    for (Path own : inUse) {
      if (Files.exists(own) && idOf(own).equals(id)) {
        throw new BadInputException(
            own
                + " is still in use. Move it and its key away, run 'remora certificates DIR "
                + holderOf(own)
                + "', give the new files to their holders, and then revoke the old file");
      }
    }
  }

  private void report(
      Group group,
      List<Revocations.Entry> entries,
      Map<Integer, String> untold,
      boolean holds,
      Path file) {
    List<String> revoked = entries.stream().map(Revocations.Entry::name).toList();
    boolean hasProcess = revoked.stream().anyMatch(name -> name.matches("process-[0-9]+"));
    List<String> memories =
        Succession.seats(group).stream()
            .filter(seat -> hasProcess && !seat.hasReplica() && !seat.isRemoved())
            .map(Seat::name)
            .toList();
    PrintWriter out = out();
    if (json) {
      out.print(
          JsonText.line(object -> {
            JsonArrays.strings(object, "revoked", revoked);
            object.writeBooleanProperty("stored", holds);
            JsonText.write(Map.of("untold", untold), object);
            JsonArrays.strings(object, "copyTo", memories);
          }));
    } else {
      out.println(
          holds
              ? "Revoked: " + String.join(", ", revoked) + "."
              : "Too few replicas have stored the revocation. Run this again when they answer.");
      untold.forEach((replica, why) -> out.printf("  replica %s was not told: %s%n", replica, why));
      if (!memories.isEmpty()) {
        out.printf("Copy %s to %s. No restart is needed.%n", file, String.join(", ", memories));
      }
      if (hasProcess && group.isOverRdma()) {
        out.println("The cards use the shared key, so change that too.");
      }
    }
  }
}
