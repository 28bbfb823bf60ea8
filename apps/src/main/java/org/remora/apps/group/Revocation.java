package org.remora.apps.group;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.remora.admin.MachineClient;
import org.remora.admin.signed.Succession;
import org.remora.apps.common.BadInputException;
import org.remora.group.Group;
import org.remora.group.config.Credentials;
import org.remora.group.config.InputFile;
import org.remora.group.config.MachineListFiles;
import org.remora.group.config.Replacement;
import org.remora.group.config.Revocations;
import org.remora.group.config.Successions;
import org.remora.memory.remote.Authentication;
import org.remora.socket.TlsSecurity;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options and steps with which a replacement revokes certificates, and issues new ones. */
public final class Revocation implements MachineClient.Revoker {
  private static final int FILE_BYTES_MAX = 1 << 20;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  @Option(
      names = "--authority",
      paramLabel = "DIR",
      description =
          "The directory with the key of the authority from 'remora init', if you have moved it.")
  private @Nullable Path authority;

  @Option(
      names = "--revoke",
      paramLabel = "OLD.crt",
      description =
          "Revokes this certificate too, with all others of its key; may be repeated. With an authority"
              + " of your own, name each certificate of the old machine, and issue the new ones yourself.")
  private List<Path> revoked = new ArrayList<>();

  Revocation() {}

  /** Names the command, which picocli does not do for a mixin of a mixin. */
  void within(CommandSpec command) {
    spec = command;
  }

  /** Whether a file exists, and has a certificate that is revoked. */
  public static boolean isRevoked(Group group, Path certificate) {
    Set<String> hashes = Successions.revoked(group);
    Revocations list = Credentials.of(group).revocations();
    return !(hashes.isEmpty() && list.entries().isEmpty())
        && Files.exists(certificate)
        && list.or(hashes::contains).test(TlsSecurity.keyHash(read(certificate)));
  }

  /** The first certificate in a PEM file. */
  public static X509Certificate read(Path file) {
    return (X509Certificate)
        all(file).stream()
            .findFirst()
            .orElseThrow(() -> new BadInputException(file + " is no certificate in PEM"));
  }

  private static Collection<? extends Certificate> all(Path file) {
    byte[] text = InputFile.read(file, FILE_BYTES_MAX).getBytes(StandardCharsets.UTF_8);
    try {
      return CertificateFactory.getInstance("X.509")
          .generateCertificates(new ByteArrayInputStream(text));
    } catch (CertificateException e) {
      throw new BadInputException(file + " is no certificate in PEM: " + e.getMessage());
    }
  }

  /** The hashes of the keys that the options name. */
  Set<String> given() {
    Set<String> hashes = new TreeSet<>();
    revoked.forEach(file -> hashes.add(TlsSecurity.keyHash(read(file))));
    return hashes;
  }

  /** The hashes of all keys to revoke. */
  Set<String> hashes(Group group, Replacement replacement) {
    // A replica with a new signing key can be replaced without either option, with a warning.
    boolean mayStay = group.lyingMemories() == 0 && replacement.key() != null;
    return hashes(group, names(group, replacement), mayStay);
  }

  @Override
  public Set<String> keysOf(Group group, int machine) {
    List<String> names = new ArrayList<>(List.of("process-" + machine));
    if (Succession.seats(group).get(machine - 1).hasMemory()) {
      names.addAll(ofMemory(group, machine));
    }
    return hashes(group, names, false);
  }

  @Override
  public Set<String> keysOfMemory(Group group, int memory) {
    return hashes(group, ofMemory(group, memory), false);
  }

  private Set<String> hashes(Group group, List<String> names, boolean mayStay) {
    check(group);
    List<String> named = revoked.stream().map(file -> owner(group, file, names)).toList();
    Set<String> hashes = given();
    for (String name : names) {
      if (canIssue(group)
          && Files.exists(file(group, name))
          && !isRevoked(group, file(group, name))) {
        owner(group, file(group, name), List.of(name));
        hashes.add(TlsSecurity.keyHash(read(file(group, name))));
      } else if (!named.contains(name)) {
        String why =
            "the old certificate of "
                + name
                + " cannot be revoked without --revoke, or else an up-to-date "
                + file(group, name)
                + " and --authority";
        if (!mayStay) {
          throw new BadInputException(why);
        }
        spec.commandLine()
            .getErr()
            .println("warning: " + why + ". Its holder can still act as that member");
      }
    }
    return hashes;
  }

  /** The member that a certificate names. A mistake here would shut out a member that stays. */
  private static String owner(Group group, Path file, List<String> replaced) {
    X509Certificate certificate = read(file);
    List<String> uris;
    try {
      uris = Authentication.uris(certificate);
    } catch (CertificateException e) {
      throw new BadInputException(file + " is damaged: " + e.getMessage());
    }
    Path own = file(group, "client");
    if (uris.contains("remora:client")
        && Files.exists(own)
        && !read(own).getPublicKey().equals(certificate.getPublicKey())) {
      return "client";
    }
    return replaced.stream()
        .filter(name -> uris.contains("remora:" + name.replace('-', ':')))
        .findFirst()
        .orElseThrow(() ->
            new BadInputException(
                file
                    + " is neither a certificate of the replaced machine, nor a former one of the clients"));
  }

  /**
   * Replaces the revoked certificates, if the authority is here. Names those of the new machine.
   */
  List<String> issue(Group running, Replacement replacement) {
    List<String> needed = new ArrayList<>();
    for (String name : names(running, replacement)) {
      Path file = file(running, name);
      if (!canIssue(running) || replacement.revoked().isEmpty()) {
        needed.add((replacement.revoked().isEmpty() ? "the" : "a new") + " certificate of " + name);
        continue;
      }
      if (Files.notExists(file) || isRevoked(running, file)) {
        certify(running, name);
      }
      needed.add(file + " and its key");
    }
    return needed;
  }

  /** As {@link Procedures#certify}, but keeps any certificate that is not revoked. */
  boolean issueOnce(Group group, String name) {
    Path file = file(group, name);
    if (Files.exists(file) && !isRevoked(group, file)) {
      return true; // A second key would stay valid after this machine's replacement.
    } else if (!canIssue(group)) {
      return false;
    }
    certify(group, name);
    return true;
  }

  /** As {@link Procedures#certify}, and replaces a certificate for another host. */
  boolean issueFor(Group group, String name, String host, boolean keepsKey) {
    Path file = file(group, name);
    if (!canIssue(group)) {
      return false;
    }
    Path key = file.resolveSibling(name + ".key");
    try {
      Collection<List<?>> names =
          Files.exists(file) ? read(file).getSubjectAlternativeNames() : null;
      if (names != null
          && !isRevoked(group, file)
          && names.stream().anyMatch(each -> each.contains(host))) {
        return true; // Its key may be in use, and 'remora revoke' needs the certificate.
      }
      if (!keepsKey) {
        Files.deleteIfExists(key);
        Files.deleteIfExists(file);
      }
    } catch (IOException | CertificateException e) {
      throw new BadInputException("cannot replace " + file + ": " + e);
    }
    certify(group, name);
    return true;
  }

  /** Refuses options that cannot take effect, before anything is changed. */
  void check(Group group) {
    if (authority != null && Files.notExists(authority.resolve("ca.key"))) {
      throw new BadInputException("--authority: " + authority.resolve("ca.key") + ": no such file");
    }
    if (!revoked.isEmpty()) {
      Procedures.of(group).checkRevocationByChange();
    }
    Path issuer = authority(group).resolve("ca.crt");
    if (MachineListFiles.certificate(group, "ca").isPresent()
        && canIssue(group)
        && !all(file(group, "ca")).contains(read(issuer))) {
      throw new BadInputException(
          "the group no longer trusts " + issuer + "; name its present authority with --authority");
    }
  }

  private void certify(Group group, String name) {
    CommandLine command = spec.root().subcommands().get("certificates");
    if (Objects.requireNonNull(command)
            .setOut(new PrintWriter(Writer.nullWriter()))
            .execute("" + directory(group), name, "--authority=" + authority(group))
        != 0) {
      throw new BadInputException(
          "the replacement is decided, but "
              + name
              + " has no new certificate; run the same command again");
    }
  }

  private static List<String> names(Group group, Replacement replacement) {
    List<String> names = new ArrayList<>();
    if (replacement.key() != null) {
      names.add("process-" + replacement.replica());
    }
    Replacement.Memory memory = replacement.memory();
    if (memory != null) {
      names.addAll(ofMemory(group, memory.number()));
    }
    return names;
  }

  /** A memory behind a card needs no certificate. */
  private static List<String> ofMemory(Group group, int number) {
    String name = "memory-" + number;
    return !group.isOverRdma() || Files.exists(file(group, name)) ? List.of(name) : List.of();
  }

  /** Whether the files are as {@code remora certificates} needs them. */
  private boolean canIssue(Group group) {
    return Files.exists(authority(group).resolve("ca.key"))
        && group.file().endsWith("group.yaml")
        && file(group, "ca")
            .toAbsolutePath()
            .normalize()
            .equals(directory(group).resolve("certificates/ca.crt"));
  }

  private Path authority(Group group) {
    return authority == null ? directory(group).resolve("authority") : authority;
  }

  private static Path directory(Group group) {
    return group.file().toAbsolutePath().normalize().resolveSibling("");
  }

  private static Path file(Group group, String name) {
    return Successions.certificateFile(group, name);
  }
}
