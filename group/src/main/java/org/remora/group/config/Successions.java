package org.remora.group.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;
import org.remora.byzantine.log.FinalState;
import org.remora.byzantine.log.SignedNote;
import org.remora.group.Group;
import org.remora.group.GroupException;
import org.remora.memory.Host;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.disk.StateFile;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.files.IoErrors;
import org.remora.memory.parts.Rereadable;
import org.remora.memory.parts.StoredParts;
import org.remora.socket.TlsSecurity;
import org.slf4j.LoggerFactory;

/**
 * The replacements of replicas that a machine knows. A replacement ends the log and begins a
 * successor, but changes no group file. Instead each machine keeps two files for each log that has
 * ended: its {@link SignedNote}, and at replicas its final state. The group is the group file with
 * all these notes applied. Both files are signed by the replicas, and checked whenever they are
 * read.
 *
 * <p>Members keep the files in {@code successions} in the group's directory. Clients, and members
 * without a directory, keep them in a folder of that name beside the group file. Members also copy
 * the notes there.
 */
@SuppressWarnings("exports") // the command requires the Byzantine log
public final class Successions {
  private static final String FOLDER = "successions";
  private static final String FORMAT = "remora-successions 1";

  private Successions() {}

  /**
   * How a group came from its predecessor.
   *
   * @param generation the number of replacements since the group file began
   * @param signer as {@link NoteSignatures#signer}
   * @param note the signed note; empty while the replacement is only planned
   */
  record Step(
      GroupFile before, Replacement replacement, int generation, String signer, Value note) {
    /** The entries of the list {@code memories} after this step. */
    List<YamlMap> memories(List<YamlMap> former) {
      List<YamlMap> entries = new ArrayList<>(former);
      entries.replaceAll(this::withOwnStore);
      Replacement.Memory memory = replacement.memory();
      if (memory != null && memory.number() > former.size()) {
        entries.add(MemorySettings.ofFurther(former));
      }
      if (memory != null && memory.listen() != null) {
        int at = memory.number() - 1;
        entries.set(at, entries.get(at).with("listen", memory.listen()));
      }
      return entries;
    }

    private YamlMap withOwnStore(YamlMap memory) {
      if (!memory.has("store")) {
        return memory;
      }
      String store = memory.value("store", text -> text);
      String first = store.substring(0, store.length() - suffix(generation - 1).length());
      return memory.with("store", first + suffix(generation));
    }

    /** The entries of the list {@code replicas} after this step. */
    List<YamlMap> replicas(List<YamlMap> former) {
      List<YamlMap> all = new ArrayList<>(former);
      int at = replacement.replica() - 1;
      if (at == former.size()) {
        all.add(former.get(0).only(key -> false));
      }
      if (at >= 0) {
        replacement.addresses().forEach((key, text) -> all.set(at, all.get(at).with(key, text)));
      }
      return all;
    }
  }

  /** The group after all replacements whose notes are on this machine. */
  static GroupFile follow(GroupFile first) {
    GroupFile group = first;
    while (group.toleratesLies() && folders(group).stream().anyMatch(Files::isDirectory)) {
      Optional<Value> note = note(group);
      if (note.isEmpty()) {
        break;
      }
      String damaged =
          file(group, ".note")
              + " is damaged. Remove it: it is then fetched from the replicas again";
      group = after(group, note.get()).orElseThrow(() -> new GroupException(damaged));
    }
    return group;
  }

  private static ByzantineGroup keys(GroupFile group) {
    return Objects.requireNonNull(group.byzantine());
  }

  /** The name of a group's log in files and requests. */
  public static String label(GroupFile group) {
    return keys(group).label();
  }

  /** The folders for members, and then for clients. */
  private static List<Path> folders(GroupFile group) {
    Path directory = group.directory();
    Path beside = group.beside(FOLDER);
    return List.of(directory == null ? beside : directory.resolve(FOLDER), beside);
  }

  /** The file of a group that has ended; where a member would write it if it does not exist. */
  static Path file(GroupFile ended, String suffix) {
    String name = "log-" + label(ended) + suffix;
    List<Path> files = folders(ended).stream().map(folder -> folder.resolve(name)).toList();
    // Another user's client may have left a private note beside the group file.
    return files.stream()
        .filter(file -> file.equals(files.get(0)) ? Files.exists(file) : Files.isReadable(file))
        .findFirst()
        .orElse(files.get(0));
  }

  /**
   * The note with which a group has ended, if this machine has it.
   *
   * @throws GroupException if it cannot be read
   */
  public static Optional<Value> note(GroupFile ended) {
    Path file = file(ended, ".note");
    try {
      return Files.exists(file)
          ? Optional.of(Value.of(Files.readAllBytes(file)))
          : Optional.empty();
    } catch (IOException e) {
      throw new GroupException("cannot read " + file + ": " + e);
    }
  }

  /** As {@link #after(GroupFile, Value)}, for a note that this machine has not accepted before. */
  public static Optional<GroupFile> accept(GroupFile group, Value signedNote) {
    ByzantineGroup old = keys(group);
    return SignedNote.of(old.log(), old.verifier(), signedNote)
        .filter(note -> NoteSignatures.accepts(old, note.note().asText()))
        .flatMap(note -> after(group, signedNote));
  }

  /**
   * The successor of a group; empty unless n − f replicas have signed a replacement. Any input is
   * safe.
   */
  public static Optional<GroupFile> after(GroupFile group, Value signedNote) {
    ByzantineGroup old = keys(group);
    SignedNote note = SignedNote.of(old.log(), old.verifier(), signedNote).orElse(null);
    if (note == null) {
      return Optional.empty();
    }
    String text = note.note().asText();
    return Replacement.ofNote(text)
        .map(replacement -> after(group, replacement, NoteSignatures.signer(text), signedNote))
        .filter(next -> note.names(keys(next).log(), keys(next).verifier().group()));
  }

  /**
   * The successor that a replacement would begin. Its members have stores of their own, beside
   * those of the group that ends.
   *
   * @throws GroupException if the replica, its key or an address is impossible
   */
  public static GroupFile after(Group ending, Replacement replacement) {
    return after(GroupFile.of(ending), replacement, "", Value.EMPTY);
  }

  private static GroupFile after(
      GroupFile group, Replacement replacement, String signer, Value note) {
    Replacement.Memory memory = replacement.memory();
    int further = replacement.adds() ? 1 : 0;
    if (memory != null) {
      group.number("the number of the memory", memory.number(), group.memories().size() + further);
    }
    if (replacement.key() != null) {
      group.number(
          "the number of the replica", replacement.replica(), group.replicas().size() + further);
    }
    boolean isFree =
        replacement.key() != null
            ? replacement.replica() > group.replicas().size()
                || group.removed().contains(replacement.replica())
            : replacement.adds();
    if (isFree != replacement.adds()
        || (memory != null
            && isFree
                != (memory.number() > group.memories().size()
                    || group.removedMemories().contains(memory.number())))) {
      throw new GroupException(
          "machine "
              + replacement.machine()
              + (replacement.adds() ? " exists already" : " was removed"));
    }
    Step step = new Step(group, replacement, generation(group) + 1, signer, note);
    GroupFile next = group.after(step);
    keys(next); // checks the key
    return next;
  }

  /** The numbers of the memories, or else replicas, that are removed after a step. */
  static ProcessSet removed(Step step, boolean ofMemories) {
    ProcessSet before = ofMemories ? step.before.removedMemories() : step.before.removed();
    int number = step.replacement.number(ofMemories);
    ProcessSet changed =
        step.replacement.resize() == null || number == 0
            ? ProcessSet.none()
            : ProcessSet.of(number);
    return step.replacement.adds() ? before.without(changed) : before.union(changed);
  }

  /** The notes that lead from its file to this group, as text for {@link #with}. */
  public static String text(Group group) {
    StringBuilder text = new StringBuilder();
    for (Step step = GroupFile.of(group).step(); step != null; step = step.before.step()) {
      text.insert(0, HexFormat.of().formatHex(step.note.toBytes()) + "\n");
    }
    return FORMAT + "\n" + text;
  }

  /**
   * A group after the notes of a {@link #text} that it lacks. Their signatures are checked.
   *
   * @throws IllegalArgumentException if the text is damaged, or of another group
   */
  public static GroupFile with(GroupFile known, String text) {
    List<String> lines = text.strip().lines().toList();
    if (lines.isEmpty() || !lines.get(0).equals(FORMAT)) {
      throw new IllegalArgumentException("this is no list of a Byzantine group's machines");
    }
    GroupFile group = known;
    for (String line : lines.stream().skip(1L + generation(known)).toList()) {
      group =
          accept(group, Value.of(HexFormat.of().parseHex(line)))
              .orElseThrow(() ->
                  new IllegalArgumentException(
                      "the list of machines is damaged, or belongs to another group"));
    }
    return group;
  }

  /** Keeps the notes that lead to a member's group, unless this machine has them. */
  public static void keepNotes(GroupFile group) throws IOException {
    for (Step step = group.step(); step != null; step = step.before.step()) {
      if (note(step.before).isEmpty()) {
        keepNote(step.before, step.note);
      }
    }
  }

  /**
   * Copies the notes beside the group file, or warns that it cannot. A member that has lost its
   * directory then still knows the group, although all replicas of the file were replaced.
   *
   * <p>Call it only once the former log is no longer needed: other members may share that folder.
   */
  public static void copyNotes(GroupFile group) {
    if (group.step() == null || !FoundingSigns.hasFolder(group)) {
      return;
    }
    Path folder = group.beside(FOLDER).toAbsolutePath();
    try {
      for (Step step = group.step(); step != null; step = step.before.step()) {
        Path copy = folder.resolve(file(step.before, ".note").getFileName());
        byte[] note = step.note.toBytes();
        if (!Files.exists(copy)) {
          DurableFiles.createPrivateDirectories(folder);
          DurableFiles.replace(copy, out -> out.write(note));
        }
      }
    } catch (IOException e) {
      LoggerFactory.getLogger(Successions.class)
          .warn(
              "cannot write to {}: {}. Copy the .note files of {} there, or this member may not find"
                  + " its group after the loss of its disk",
              folder,
              IoErrors.cause(e, "no such folder"),
              folders(group).get(0));
    }
  }

  static int generation(GroupFile group) {
    Step step = group.step();
    return step == null ? 0 : step.generation;
  }

  /** The end of the names of the memories' stores after so many replacements. */
  public static String suffix(GroupFile group) {
    return suffix(generation(group));
  }

  private static String suffix(int generation) {
    return generation == 0 ? "" : "-" + generation;
  }

  /** Starts a memory. After a replacement, a store that {@code own} names gets the suffix. */
  public static Host startMemory(Group group, List<SettingSource> own) throws IOException {
    GroupFile file = GroupFile.of(group);
    MemorySettings given = new MemorySettings(own);
    List<SettingSource> all = new ArrayList<>(own);
    if (given.has("store") && file.step() != null) {
      all.add(0, new SettingSource.Options().with("store", given.path("store") + suffix(file)));
    }
    return Starts.memory(file, given.number(), all);
  }

  /** The group that a replacement has turned into this one; empty if there was none. */
  public static Optional<GroupFile> predecessor(Group group) {
    return Optional.ofNullable(GroupFile.of(group).step()).map(Step::before);
  }

  /** The replacement that has made this group; empty if there was none. */
  public static Optional<Replacement> replacement(Group group) {
    return Optional.ofNullable(GroupFile.of(group).step()).map(Step::replacement);
  }

  /**
   * The notes that lead from its file to this group, by their paths relative to a client's file.
   */
  public static Map<String, Value> notes(Group group) {
    Map<String, Value> notes = new TreeMap<>();
    for (Step step = GroupFile.of(group).step(); step != null; step = step.before.step()) {
      notes.put(FOLDER + "/" + file(step.before, ".note").getFileName(), step.note);
    }
    return notes;
  }

  /** As {@link GroupFile#revoked}. */
  public static Set<String> revoked(Group group) {
    return GroupFile.of(group).revoked();
  }

  /** The certificate that a replacement of this member revokes. The group must use TLS. */
  public static Path certificateFile(Group group, String member) {
    return GroupFile.of(group).credentials().certificateFile(member).orElseThrow();
  }

  /**
   * The hashes of a machine's TLS keys, from its certificates on this machine. With one of those
   * keys, a former machine would be one more liar in the successor.
   */
  public static Set<String> certificatesOf(Group group, Seat machine) {
    Set<String> hashes = new TreeSet<>();
    for (String name : machine.members()) {
      Path file = MachineListFiles.certificate(group, name).orElse(null);
      if (file == null
          || (name.startsWith("memory") && group.isOverRdma() && Files.notExists(file))) {
        continue;
      }
      String hash = keyHash(file);
      if (revoked(group).contains(hash)) {
        throw new GroupException(
            file
                + " is outdated: put the present certificate of machine "
                + machine.name()
                + " there, so that it is revoked");
      }
      hashes.add(hash);
    }
    return hashes;
  }

  /** Whether this machine has a member's certificate that a replacement has revoked. */
  public static boolean hasRevokedCertificate(Group group, String member) {
    Set<String> hashes = revoked(group);
    return !hashes.isEmpty()
        && MachineListFiles.certificate(group, member)
            .filter(file -> Files.exists(file) && hashes.contains(keyHash(file)))
            .isPresent();
  }

  /** Whether a memory of a group has the same address in a later one. */
  public static boolean keepsAddress(Group before, Group after, int memory) {
    return before.memories().get(memory - 1).equals(after.memories().get(memory - 1));
  }

  private static String keyHash(Path certificate) {
    try (var in = Files.newInputStream(certificate)) {
      return TlsSecurity.keyHash(
          (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in));
    } catch (IOException | CertificateException e) {
      throw new GroupException("cannot read the certificate " + certificate + ": " + e);
    }
  }

  /** Keeps the note of a group that has ended, durably, for a member. */
  public static void keepNote(GroupFile ended, Value signedNote) throws IOException {
    write(file(ended, ".note"), out -> out.write(signedNote.toBytes()));
  }

  /** Keeps a note for a client. One that cannot keep it has to ask the replicas again next time. */
  public static void cacheNote(GroupFile ended, Value signedNote) {
    Path file = folders(ended).get(1).resolve(file(ended, ".note").getFileName());
    try {
      write(file, out -> out.write(signedNote.toBytes()));
    } catch (IOException e) {
      LoggerFactory.getLogger(Successions.class)
          .warn(
              "a replica was replaced, but this client cannot write that down in {}: {}",
              file,
              e.toString());
    }
  }

  /** Writes a final state to a file, durably: there is a complete file or none. */
  public static void keepState(FinalState state, Path file) throws IOException {
    write(file, out -> StateFile.write(out, 0, state.eachPart()));
  }

  /** The parts of such a file, which stay there. */
  static List<Value> storedState(Path file) throws IOException {
    return new StoredParts(each -> {
      try (StateFile.Parts parts = StateFile.open(file).parts()) {
        IntFunction<Value> again = ((Rereadable) parts).fromHere();
        parts.forEachRemaining(each);
        return again;
      }
    });
  }

  static void write(Path target, DurableFiles.Content content) throws IOException {
    Path file = target.toAbsolutePath();
    Path folder = Objects.requireNonNull(file.getParent());
    Starts.createDirectory(folder);
    DurableFiles.replace(file, content);
  }
}
