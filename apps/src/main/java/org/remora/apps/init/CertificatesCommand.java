package org.remora.apps.init;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.jspecify.annotations.Nullable;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.JsonArrays;
import org.remora.apps.common.OutputFile;
import org.remora.apps.common.Subcommand;
import org.remora.apps.group.Revocation;
import org.remora.group.Group;
import org.remora.group.config.InputFile;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code remora certificates} command: renews and adds the certificates of a group. */
@Command(
    name = "certificates",
    description = "Renews the certificates of a group from 'remora init', and adds missing ones.",
    footer = {
      "",
      "A renewed certificate has the same key, which need not be on this machine. A member without"
          + " a certificate, or with a revoked one, gets a new key. So do all under another authority. Running members take new files without a restart.",
      "Exit code: 0 if the files were written, 2 for bad usage or bad input.",
      "",
      "Examples:",
      "  remora certificates shop",
      "  remora certificates shop process-4 memory-4 --authority /media/safe/authority"
    })
public final class CertificatesCommand extends Subcommand {
  private static final String DRAFT = ".new";
  private static final int ALIASES_BYTES_MAX = 1 << 16;

  @Parameters(index = "0", paramLabel = "DIR", description = "The directory with group.yaml.")
  private Path directory = Path.of("");

  @Parameters(
      index = "1..*",
      paramLabel = "NAME",
      description =
          "Such as process-1 (a replica), memory-2, client, or a name of 'remora issue'; by default all.")
  private List<String> names = new ArrayList<>();

  @Option(
      names = "--authority",
      paramLabel = "DIR",
      description = "The directory with the authority's key, if you have moved it.")
  private @Nullable Path authorityDirectory;

  @Option(
      names = "--days",
      paramLabel = "N",
      description = "The lifetime of the certificates; " + Authority.DAYS_DEFAULT + " by default.")
  private @Nullable Integer days;

  @Option(
      names = "--aliases",
      paramLabel = "A,B",
      description =
          "Further host names or addresses in each replica's certificate. They replace the earlier"
              + " ones, also for later renewals; '' removes them.")
  private @Nullable String aliases;

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  private record Issued(Holder holder, List<String> files, Instant until) {}

  CertificatesCommand() {}

  @Override
  public Integer call() {
    Duration lifetime = InitCommand.lifetime(days);
    Group group = Group.read(directory.resolve(NewGroup.FILE));
    List<Issued> issued = new ArrayList<>();
    try (NewFiles files = new NewFiles(directory)) {
      List<Holder> holders = holders(group);
      Authority authority = authority(directory, authorityDirectory);
      Instant now = Instant.now();
      for (Holder holder : holders) {
        // Revoked files stay until they are replaced, since a member may be starting with them.
        SubjectPublicKeyInfo key =
            Revocation.isRevoked(group, directory.resolve(holder.certificateFile()))
                ? null
                : certifiedKey(authority, holder);
        issued.add(issue(authority, holder, key, files, now, lifetime));
      }
      if (aliases != null) {
        files.write(newDraft(NewGroup.ALIASES), aliases + "\n");
      }
      files.keep();
      if (aliases != null) {
        publish(NewGroup.ALIASES);
      }
      // A running member never sees half of a certificate.
      for (Issued each : issued) {
        // The key first: if the certificate does not follow, the next run makes both anew.
        for (int i = each.files.size() - 1; i >= 0; i--) {
          publish(each.files.get(i));
        }
      }
    } catch (IOException e) {
      throw new BadInputException("cannot write to " + directory + ": " + OutputFile.reason(e));
    }
    report(out(), issued);
    return ExitCode.HOLDS;
  }

  /** The name for the draft of a file. */
  private String newDraft(String file) throws IOException {
    // A run that was killed may have left a draft.
    Files.deleteIfExists(directory.resolve(file + DRAFT));
    return file + DRAFT;
  }

  /** Replaces a file by its draft. */
  private void publish(String file) throws IOException {
    Files.move(directory.resolve(file + DRAFT), directory.resolve(file), ATOMIC_MOVE);
  }

  private List<Holder> holders(Group group) throws IOException {
    List<String> otherNames =
        aliases == null ? keptAliases(directory) : InitCommand.aliases("--aliases", aliases);
    List<Holder> members =
        Holder.all(
                group.replicas(),
                group.memories(),
                replica -> hostsForClients(group, replica),
                otherNames)
            .stream()
            // A removed machine's revoked certificate must not get a valid successor.
            .filter(each ->
                (each.name().startsWith("memory") ? group.removedMemories() : group.removed())
                    .stream().noneMatch(n -> each.name().endsWith("-" + n)))
            .toList();
    List<Holder> all = new ArrayList<>(members);
    all.addAll(Holder.clients(group));
    Holder ofMembers = NewGroup.MEMBERS_CLIENT;
    if (all.stream().noneMatch(each -> each.name().equals(ofMembers.name()))
        && names.contains(ofMembers.name())) {
      all.add(ofMembers);
    }
    List<String> known = all.stream().map(Holder::name).toList();
    for (String name : names) {
      if (!known.contains(name)) {
        throw new BadInputException(
            "the group file has no " + name + "; known: " + String.join(", ", known));
      }
    }
    return all.stream().filter(each -> names.isEmpty() || names.contains(each.name())).toList();
  }

  static List<String> hostsForClients(Group group, int replica) {
    return Stream.concat(group.clients(replica).stream(), group.admin(replica).stream())
        .filter(at -> at.isUnresolved() || !at.getAddress().isAnyLocalAddress())
        .map(InetSocketAddress::getHostString)
        .toList();
  }

  static List<String> keptAliases(Path directory) {
    Path kept = directory.resolve(NewGroup.ALIASES);
    return Files.exists(kept)
        ? InitCommand.aliases(kept.toString(), InputFile.read(kept, ALIASES_BYTES_MAX))
        : List.of();
  }

  private static Path trusted(Path directory) {
    return directory.resolve(NewGroup.CERTIFICATES).resolve("ca.crt");
  }

  /** The authority of the group in a directory; {@code moved} is null if it lies there too. */
  static Authority authority(Path directory, @Nullable Path moved) throws IOException {
    Path trusted = trusted(directory);
    Path from = moved == null ? directory.resolve(NewGroup.AUTHORITY) : moved;
    if (Files.notExists(trusted)) {
      throw new BadInputException(
          trusted + ": no such file; this command is for groups from 'remora init --tls'");
    } else if (Files.notExists(from.resolve("ca.key"))) {
      throw new BadInputException(
          from.resolve("ca.key") + ": no such file; name its directory with --authority");
    }
    Authority authority = Authority.read(from);
    if (!Authority.certificates(trusted).contains(authority.certificate())) {
      throw new BadInputException(
          "the authority in " + from + " is not among those that the group trusts: " + trusted);
    }
    return authority;
  }

  /** The key that this authority has certified for a holder; null if there is none. */
  private @Nullable SubjectPublicKeyInfo certifiedKey(Authority authority, Holder holder)
      throws IOException {
    Path old = directory.resolve(holder.certificateFile());
    // A killed run has left a key without its certificate, which nobody can have used.
    boolean wasInterrupted = Files.exists(directory.resolve(holder.certificateFile() + DRAFT));
    if (Files.exists(old)) {
      X509CertificateHolder previous = Authority.certificates(old).get(0);
      // Otherwise a file that was copied to the wrong name would certify another's key as this one.
      if (!Authority.uris(previous).contains(holder.uri())
          || Authority.certificates(trusted(directory)).stream()
              .noneMatch(issuer -> Authority.isSigned(previous, issuer))) {
        throw new BadInputException(
            old
                + " is not this group's certificate of "
                + holder.name()
                + "; restore it, or delete it and its key to get new ones");
      }
      // Safety: a certificate is public, so the thief of an old key would have the new pair too.
      return Authority.isSigned(previous, authority.certificate())
          ? previous.getSubjectPublicKeyInfo()
          : null;
    } else if (Files.exists(directory.resolve(holder.keyFile())) && !wasInterrupted) {
      throw new BadInputException(
          old + " is missing, but its key exists; restore the certificate, or delete the key");
    }
    return null;
  }

  /** Writes a draft of the certificate, and of a new key if {@code kept} is null. */
  private Issued issue(
      Authority authority,
      Holder holder,
      @Nullable SubjectPublicKeyInfo kept,
      NewFiles files,
      Instant now,
      Duration lifetime)
      throws IOException {
    List<String> toCopy = new ArrayList<>(List.of(holder.certificateFile()));
    SubjectPublicKeyInfo key = kept;
    if (key == null) {
      KeyPair pair = Authority.newKey();
      files.writeSecret(newDraft(holder.keyFile()), Authority.text(pair));
      toCopy.add(holder.keyFile());
      key = Authority.publicKey(pair);
    }
    X509CertificateHolder certificate = authority.issue(holder, key, now, lifetime);
    files.write(newDraft(holder.certificateFile()), Authority.text(certificate));
    return new Issued(holder, toCopy, certificate.getNotAfter().toInstant());
  }

  private void report(PrintWriter out, List<Issued> issued) {
    if (json) {
      out.print(
          JsonText.line(object ->
              JsonArrays.objects(
                  object,
                  "certificates",
                  issued,
                  each -> {
                    object.writeStringProperty("name", each.holder.name());
                    JsonArrays.strings(object, "hosts", each.holder.hosts());
                    JsonArrays.strings(object, "files", each.files);
                    object.writeStringProperty("until", each.until.toString());
                  })));
    } else {
      out.println("Wrote certificates that are valid until " + issued.get(0).until + ".");
      out.println("Copy them to each machine with its own files. No restart is needed.");
      for (Issued each : issued) {
        List<String> hosts = each.holder.hosts();
        out.printf(
            "  %s: %s%n",
            hosts.isEmpty() ? each.holder.name() : hosts.get(0), String.join(" ", each.files));
      }
    }
  }
}
