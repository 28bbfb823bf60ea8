package org.remora.group.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.memory.Value;
import org.remora.tests.support.Seeds;

/** The notes of replacements, without a running group. */
class NoteSignaturesTest {
  @TempDir private Path directory;
  private final Replacement replacement =
      new Replacement(3, PrivateKey.generate().publicKey(), Map.of(), null, Set.of("ab"));

  private GroupFile group(String line) throws IOException {
    ByzantineGroup.createKeys(directory, 3, 1, new Random(Seeds.SEED));
    String text =
"""
tls: {stores: .}
memories: [{listen: "unix:m1"}]
replicas: [{listen: "unix:p1"}, {listen: "unix:p2"}, {listen: "unix:p3"}]
byzantine: {members: members, keys: ., administrator: 1%s}
""";
    return GroupFile.read(
        Files.writeString(directory.resolve("group.yaml"), text.replace("%s", line)));
  }

  private static boolean accepts(GroupFile group, String note) {
    return NoteSignatures.accepts(ByzantineGroup.of(group), note);
  }

  @Test
  void theSignatureCoversTheWholeNoteAndItsLog() throws IOException {
    GroupFile group = group("");
    String note = NoteSignatures.sign(group, replacement);
    assertThat(accepts(group, note)).isTrue();
    assertThat(Replacement.ofNote(note)).contains(replacement);
    assertThat(accepts(Successions.after(group, replacement), note)).isFalse();
    assertThat(
            List.of(
                replacement.note(),
                note.replace("replica 3", "replica 2"),
                note.replace("key revoked ab\n", ""),
                note + "\nlisten unix:other"))
        .noneMatch(changed -> accepts(group, changed));
  }

  @Test
  void anotherKeyNeedsTheSignatureOfAKnownOneOrALineInTheFile() throws IOException {
    GroupFile group = group("");
    String genuine = NoteSignatures.sign(group, replacement).lines().toList().get(1);
    Files.delete(directory.resolve("client-1.pem"));
    Value other = ByzantineGroup.keyAt(directory.resolve("client-1.pem")).toValue();
    String note =
        NoteSignatures.sign(
            group(", administrator-key: " + NoteSignatures.hex(other)), replacement);
    assertThat(accepts(group, note)).isFalse();
    assertThat(accepts(group, note + "\n" + genuine)).isFalse();
    assertThatThrownBy(() -> group(", administrator-key: x").byzantine())
        .hasMessageContaining("64 lower-case hexadecimal digits");
  }

  /** Connections over RDMA are authenticated by these signers. */
  @Test
  void theOldKeysOfAMachineProveNothingOverRdma() throws IOException {
    new Membership(List.of(ByzantineGroup.keyAt(directory.resolve("memory-1.pem"))))
        .save(directory.resolve("memories"));
    GroupFile group = group(", memories: memories");
    ByzantineGroup old = ByzantineGroup.of(group);
    var memory =
        new Replacement.Memory(1, ByzantineGroup.keyAt(old.newKeyFile("memory-1")), "unix:m2");
    var both =
        new Replacement(
            1, ByzantineGroup.keyAt(old.newKeyFile("process-1")), Map.of(), memory, Set.of());
    assertThat(Replacement.ofNote(both.note())).contains(both);
    ByzantineGroup next =
        ByzantineGroup.of(Successions.after(Successions.after(group, both), replacement));
    Value proof = Value.of("a handshake");
    for (int member : List.of(1, 4)) {
      assertThat(next.ofMember(2).verify(member, proof, old.ofMember(member).sign(proof)))
          .isFalse();
      assertThat(next.ofMember(2).verify(member, proof, next.ofMember(member).sign(proof)))
          .isTrue();
    }
  }
}
