package org.remora.ordering.generated;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.remora.ordering.generated.Tree.bytes;

import com.google.protobuf.ByteString;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.zip.GZIPOutputStream;
import org.hyperledger.fabric.protos.common.ChannelHeader;
import org.hyperledger.fabric.protos.common.Config;
import org.hyperledger.fabric.protos.common.ConfigGroup;
import org.hyperledger.fabric.protos.common.ConfigPolicy;
import org.hyperledger.fabric.protos.common.ConfigUpdate;
import org.hyperledger.fabric.protos.common.ConfigUpdateEnvelope;
import org.hyperledger.fabric.protos.common.ConfigValue;
import org.hyperledger.fabric.protos.common.Envelope;
import org.hyperledger.fabric.protos.common.HeaderType;
import org.hyperledger.fabric.protos.common.Payload;
import org.hyperledger.fabric.protos.common.SignatureHeader;
import org.hyperledger.fabric.protos.peer.AnchorPeers;

/** Generates cases, and records a judge's verdicts. The README beside the record explains both. */
final class Generator {
  /** Deviations that matter only together. */
  private static final List<String> COMBINATIONS =
      List.of(
          "intermediates=2;node OU=upper",
          "intermediates=2;OU=upper",
          "intermediates=2;node OU=upper;node OUs=off;admin=signer",
          "intermediates=1;admin=of upper",
          "of=listed;authority=opposite",
          "of=root;key=RSA;hash=no NULL;intermediates=1",
          "of=root;key=RSA;hash=PSS;intermediates=1",
          "of=root;hash=SHA1",
          "of=root;key=P-224",
          "of=root;name=BMP;revoked=signer",
          "of=root;name=BMP;then=update",
          "of=root;name=numeric",
          "of=root;name=empty;revoked=signer",
          "of=root;name=empty",
          "of=root;alternative=6 https://org.test/a?b=c#d",
          "of=root;alternative=6 ldap:///CN=a%20b?c",
          "of=TLS root;RSA modulus=negative",
          "of=root;extension=critical directory name",
          "of=TLS root;extension=critical other name",
          "of=root;extension=UUID",
          "of=root;extension=UUID usage",
          "of=signer;extension=UUID;then=update",
          "of=list;list=UUID",
          "of=list;revoked=by stranger;signature=zero",
          "of=listed;constraint=+org.test;alternative=1 nobody",
          "of=listed;constraint=+org.test;alternative=6 urn:uuid:1",
          "of=listed;constraint=+org.test;alternative=2 a.org.test",
          "of=listed;constraint=-a.org.test;alternative=2 *.org.test");

  private final Choices choices;

  private Generator(Choices choices) {
    this.choices = choices;
  }

  /** The arguments are a seed, the number of random cases, the judge's program, and a file. */
  public static void main(String[] args) throws Exception {
    Random random = new Random(Long.parseLong(args[0]));
    List<Set<String>> planned = plan(random);
    Process judge =
        new ProcessBuilder(args[2]).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    try (Writer questions = judge.outputWriter(UTF_8);
        BufferedReader answers = judge.inputReader(UTF_8);
        OutputStream out = new GZIPOutputStream(Files.newOutputStream(Path.of(args[3])))) {
      for (int i = 0; i < planned.size() + Integer.parseInt(args[1]); i++) {
        Set<String> wanted = new HashSet<>(planned.get(i % planned.size()));
        if (i >= planned.size()) {
          wanted.addAll(companions(random, wanted));
        }
        Choices choices = new Choices(random, wanted, i < planned.size() ? 0 : 0.015);
        Case asked = new Generator(choices).generate();
        questions.write(base64(asked.config()) + " " + base64(asked.update()) + "\n");
        questions.flush();
        String[] verdict = answers.readLine().split(" ", 2);
        boolean accepted = verdict[0].equals("accepted");
        ByteString result =
            ByteString.copyFrom(Base64.getDecoder().decode(accepted ? verdict[1] : ""));
        new Case(asked.name(), asked.config(), asked.update(), accepted ? "" : verdict[1], result)
            .write(out);
      }
    }
  }

  private static String base64(ByteString bytes) {
    return Base64.getEncoder().encodeToString(bytes.toByteArray());
  }

  /** Each deviation once, and the combinations. */
  private static List<Set<String>> plan(Random random)
      throws GeneralSecurityException, IOException {
    List<Set<String>> planned = new ArrayList<>();
    Set<String> seen = new HashSet<>();
    for (String context : List.of("", "of=root", "of=list", "by=update")) {
      Choices probe = new Choices(random, Set.of(context), 0);
      new Generator(probe).generate();
      for (String deviation : probe.offered) {
        if (seen.add(deviation)) {
          String holder = "of=" + Organisation.HOLDERS.get(random.nextInt(5));
          planned.add(
              new TreeSet<>(List.of(deviation, context.equals("of=root") ? holder : context)));
        }
      }
    }
    COMBINATIONS.forEach(each -> planned.add(Set.of(each.split(";", -1))));
    return planned;
  }

  /** Deviations that make it likelier that a wanted one matters. */
  private static List<String> companions(Random random, Set<String> wanted) {
    List<String> all = new ArrayList<>();
    if (wanted.stream().anyMatch(each -> each.startsWith("of="))) {
      if (random.nextBoolean()) {
        all.add("of=" + Organisation.HOLDERS.get(random.nextInt(6)));
      }
      all.addAll(List.of("damaged extension=yes", "damaged body=yes", "constraint=+org.test"));
    }
    all.addAll(List.of("intermediates=2", "admin=signer", "revoked=by stranger"));
    all.removeIf(each -> random.nextInt(4) > 0);
    return all;
  }

  private Case generate() throws GeneralSecurityException, IOException {
    boolean isBft = choices.random.nextBoolean();
    Tree varied = new Tree(choices, isBft);
    int chance = choices.random.nextInt(3);
    boolean isBefore = !choices.of("then", "update").isEmpty();
    boolean isAfter = !choices.of("by", "update").isEmpty();
    // A signer shows only in an update.
    isBefore |=
        choices.taken.contains("of=signer")
            || (chance == 0 && !isAfter && choices.taken.size() > 2);
    Tree before = varied;
    ByteString update = ByteString.EMPTY;
    if (isBefore) {
      ConfigGroup.Builder application = group(varied.root, "Application").toBuilder();
      ConfigGroup.Builder own = group(application.build(), "A").toBuilder();
      application.putGroups("A", Tree.put(own, "AnchorPeers", AnchorPeers.newBuilder()).build());
      update =
          update(
              varied,
              varied.root.toBuilder().putGroups("Application", application.build()).build());
    } else if (isAfter || chance == 1) {
      before = new Tree(choices.ordinary(), isBft);
      ConfigGroup.Builder after = varied.root.toBuilder();
      update =
          update(
              before, after.putPolicies("New", before.root.getPoliciesOrThrow("Admins")).build());
    }
    String form = update.isEmpty() ? "join" : isBefore ? "update after" : "update to";
    return new Case(
        (isBft ? "BFT " : "Raft ") + form + " " + choices.taken,
        bytes(Config.newBuilder().setChannelGroup(before.root)),
        update,
        "",
        ByteString.EMPTY);
  }

  private static ConfigGroup group(ConfigGroup parent, String name) {
    return parent.getGroupsOrDefault(name, ConfigGroup.getDefaultInstance());
  }

  private ByteString update(Tree before, ConfigGroup after)
      throws GeneralSecurityException, IOException {
    ConfigGroup.Builder read = versions(before.root).toBuilder();
    ConfigGroup.Builder write = written(before.root, after).toBuilder();
    ConfigPolicy readers = before.root.getPoliciesOrThrow("Readers");
    switch (choices.of(
        "sets",
        "stale",
        "reads a stranger",
        "reads nothing",
        "skips a version",
        "same version",
        "new at 1",
        "rewrites",
        "drops",
        "ignored content",
        "empty",
        "unknown field")) {
      case "stale" -> read.setVersion(1);
      case "reads a stranger" -> read.putValues("Other", ConfigValue.getDefaultInstance());
      case "reads nothing" -> read.clear();
      case "skips a version" -> write.setVersion(2);
      case "same version" -> write.setVersion(0);
      case "new at 1" -> write.putPolicies("Other", readers.toBuilder().setVersion(1).build());
      case "rewrites" -> write.putPolicies("Readers", readers.toBuilder().setVersion(1).build());
      case "drops" -> write.removePolicies("Admins");
      case "ignored content" -> write.putPolicies("Writers", readers);
      case "empty" -> write.clear();
      case "unknown field" -> write.mergeFrom(Asn1.hex("7801"));
      default -> {}
    }
    String policy =
        choices.of("mod_policy", "/", "/Channel", "a b", "None", "Orderer/Admins", "Admins/");
    if (!policy.isEmpty()) {
      write.setModPolicy(policy);
    }
    String channel = choices.has("other channel") ? "d" : "c";
    ByteString update =
        bytes(ConfigUpdate.newBuilder().setChannelId(channel).setReadSet(read).setWriteSet(write));
    ConfigUpdateEnvelope.Builder signed = ConfigUpdateEnvelope.newBuilder().setConfigUpdate(update);
    String signers = choices.of("signers", "only O", "only A", "A twice", "wrong", "junk header");
    List<Organisation> all =
        switch (signers) {
          case "only O" -> List.of(before.orderers);
          case "only A" -> List.of(before.peers);
          case "A twice" -> List.of(before.peers, before.peers);
          default -> List.of(before.orderers, before.peers);
        };
    for (Organisation each : all) {
      ByteString header = header(each);
      signed
          .addSignaturesBuilder()
          .setSignatureHeader(header)
          .setSignature(each.signer.sign(signers.equals("wrong") ? header : header.concat(update)));
    }
    if (signers.equals("junk header")) {
      signed.addSignaturesBuilder().setSignatureHeader(ByteString.copyFromUtf8("junk"));
    }
    ChannelHeader.Builder header =
        ChannelHeader.newBuilder().setType(HeaderType.CONFIG_UPDATE_VALUE).setChannelId("c");
    Payload.Builder payload = Payload.newBuilder().setData(bytes(signed));
    payload
        .getHeaderBuilder()
        .setChannelHeader(bytes(header))
        .setSignatureHeader(header(before.orderers));
    ByteString bytes = bytes(payload);
    return bytes(
        Envelope.newBuilder().setPayload(bytes).setSignature(before.orderers.signer.sign(bytes)));
  }

  private static ByteString header(Organisation organisation) {
    return bytes(
        SignatureHeader.newBuilder().setCreator(organisation.serialized(organisation.signer)));
  }

  /** The tree without contents. All its versions are 0. */
  private static ConfigGroup versions(ConfigGroup group) {
    ConfigGroup.Builder result = ConfigGroup.newBuilder();
    group.getGroupsMap().forEach((name, below) -> result.putGroups(name, versions(below)));
    group
        .getValuesMap()
        .keySet()
        .forEach(name -> result.putValues(name, ConfigValue.getDefaultInstance()));
    group
        .getPoliciesMap()
        .keySet()
        .forEach(name -> result.putPolicies(name, ConfigPolicy.getDefaultInstance()));
    return result.build();
  }

  /** The write set, with version 1 for each element that changes. */
  private static ConfigGroup written(ConfigGroup before, ConfigGroup after) {
    ConfigGroup.Builder result = after.toBuilder();
    for (var entry : after.getValuesMap().entrySet()) {
      ConfigValue old = before.getValuesMap().get(entry.getKey());
      ConfigValue.Builder value = entry.getValue().toBuilder().setVersion(old == null ? 0 : 1);
      result.putValues(
          entry.getKey(), (entry.getValue().equals(old) ? value.clear() : value).build());
    }
    for (var entry : after.getPoliciesMap().entrySet()) {
      ConfigPolicy old = before.getPoliciesMap().get(entry.getKey());
      ConfigPolicy.Builder policy = entry.getValue().toBuilder().setVersion(old == null ? 0 : 1);
      result.putPolicies(
          entry.getKey(), (entry.getValue().equals(old) ? policy.clear() : policy).build());
    }
    for (var entry : after.getGroupsMap().entrySet()) {
      if (before.containsGroups(entry.getKey())) {
        result.putGroups(entry.getKey(), written(group(before, entry.getKey()), entry.getValue()));
      }
    }
    boolean keepsMembers =
        before.getGroupsMap().keySet().equals(after.getGroupsMap().keySet())
            && before.getValuesMap().keySet().equals(after.getValuesMap().keySet())
            && before.getPoliciesMap().keySet().equals(after.getPoliciesMap().keySet());
    return result.setVersion(keepsMembers ? 0 : 1).build();
  }
}
