package org.remora.apps.init;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.JsonArrays;
import org.remora.apps.common.OutputFile;
import org.remora.apps.common.Subcommand;
import org.remora.apps.group.Procedures;
import org.remora.group.Group;
import org.remora.group.config.Credentials;
import org.remora.group.config.MachineListFiles;
import org.remora.socket.ClientIdentity;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code remora issue} command: makes the credential of one client. */
@Command(
    name = "issue",
    description = "Makes a certificate or token for one client, with a role.",
    footer = {
      "",
      "It needs the authority's key, or without TLS the group's key. The members accept the"
          + " credential at once.",
      "Exit code: 0 if the files were written, 2 for bad usage or bad input.",
      "",
      "Examples:",
      "  remora issue shop grafana --role monitor",
      "  remora issue shop orders --role writer --prefix orders/"
    })
public final class IssueCommand extends Subcommand {
  @Parameters(index = "0", paramLabel = "DIR", description = "The directory with group.yaml.")
  private Path directory = Path.of("");

  @Parameters(
      index = "1",
      paramLabel = "NAME",
      description = "The client's name in logs: lower-case letters, digits and hyphens.")
  private String name = "";

  @Option(
      names = "--role",
      required = true,
      paramLabel = "ROLE",
      description = "monitor, reader, writer or administrator. Each includes those before it.")
  private String role = "";

  @Option(
      names = "--prefix",
      paramLabel = "TEXT",
      description = "Limits a reader or writer of the store to the keys that begin with this.")
  private @Nullable String prefix;

  @Option(
      names = "--authority",
      paramLabel = "DIR",
      description = "The directory with the authority's key, if you have moved it.")
  private @Nullable Path authority;

  @Option(
      names = "--days",
      paramLabel = "N",
      description = "The lifetime of a certificate; " + Authority.DAYS_DEFAULT + " by default.")
  private @Nullable Integer days;

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  IssueCommand() {}

  @Override
  public Integer call() {
    Group group = Group.read(directory.resolve(NewGroup.FILE));
    ClientIdentity client = client(group);
    boolean tls = MachineListFiles.certificate(group, "ca").isPresent();
    if (!tls && (days != null || authority != null)) {
      throw new BadInputException("--days and --authority need TLS; a token does not expire");
    }
    Duration lifetime = InitCommand.lifetime(days);
    Holder holder = Holder.of(client);
    try (NewFiles files = new NewFiles(directory)) {
      Authority issuer = tls ? CertificatesCommand.authority(directory, authority) : null;
      byte[] key = tls ? null : group.key().orElseThrow();
      removeRevoked(group, holder.files(tls));
      if (issuer != null) {
        holder.writeCertificate(files, issuer, Instant.now(), lifetime);
      } else if (key != null) {
        holder.writeToken(files, key);
      }
      files.keep();
    } catch (IOException e) {
      throw new BadInputException("cannot write to " + directory + ": " + OutputFile.reason(e));
    }
    report(group, client, holder.needs(tls));
    return ExitCode.HOLDS;
  }

  private ClientIdentity client(Group group) {
    if (name.equals(ClientIdentity.SHARED) || name.matches("(process|memory|machine)-[0-9]+")) {
      throw new BadInputException("the name " + name + " is reserved; choose another one");
    } else if (prefix != null && prefix.isEmpty()) {
      throw new BadInputException("--prefix is empty, which would permit all keys");
    } else if (prefix != null && !group.service().orElse("store").equals("store")) {
      throw new BadInputException("--prefix needs the key-value store");
    }
    try {
      return new ClientIdentity(
          name, ClientIdentity.Role.parse(role), prefix == null ? "" : prefix, "");
    } catch (IllegalArgumentException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    }
  }

  /** A valid credential stays, because its file is needed to revoke it. */
  private void removeRevoked(Group group, List<String> files) throws IOException {
    Path old = directory.resolve(files.get(0));
    if (Files.exists(old)) {
      if (!Credentials.of(group).revocations().test(RevokeCommand.idOf(old))) {
        throw new BadInputException(
            old + " exists. Choose another name, or first run: remora revoke DIR " + name);
      }
      for (String file : files) {
        Files.deleteIfExists(directory.resolve(file));
      }
    }
  }

  private void report(Group group, ClientIdentity client, List<String> own) {
    List<String> files = new ArrayList<>(own);
    Path base = directory.toAbsolutePath().normalize();
    MachineListFiles.ofEveryClient(group)
        .forEach(file -> files.add("" + base.relativize(file.toAbsolutePath().normalize())));
    PrintWriter out = out();
    if (json) {
      out.print(
          JsonText.line(object -> {
            object.writeStringProperty("name", client.name());
            object.writeStringProperty("role", client.role().toString());
            object.writeStringProperty("prefix", client.prefix());
            JsonArrays.strings(object, "files", files);
          }));
    } else {
      out.printf("Wrote the credential of the %s %s.%n", client.role(), client.name());
      out.println("  copy: " + String.join(" ", files));
      Procedures.of(group).reportFurtherNeeds(client, out);
    }
  }
}
