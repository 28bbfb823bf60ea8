package org.remora.ordering.generated;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.remora.ordering.generated.Asn1.NONE;
import static org.remora.ordering.generated.Asn1.hex;
import static org.remora.ordering.generated.Asn1.number;
import static org.remora.ordering.generated.Asn1.of;
import static org.remora.ordering.generated.Asn1.oid;
import static org.remora.ordering.generated.Asn1.sequence;
import static org.remora.ordering.generated.Asn1.text;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.Provider;
import java.security.Signature;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECGenParameterSpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.bouncycastle.crypto.signers.StandardDSAEncoding;
import org.bouncycastle.jce.provider.BouncyCastleProvider;

/** A key with its certificate. Equal requests give equal bytes, so that cases compress well. */
final class Holder {
  private static final String UUID = "2.25.329800735698586629295641978511506172918";
  private static final Provider PROVIDER = new BouncyCastleProvider();
  private static final Map<String, KeyPair> KEYS = new HashMap<>();
  private static final Map<List<Object>, byte[]> SIGNATURES = new HashMap<>();

  final ByteString pem;

  private final Choices choices;
  private final KeyPair keys;
  private final String hash;
  private final byte[] subject;
  private final byte[] keyId;
  private final byte[] serial;

  /**
   * Issues a certificate.
   *
   * @param name its common name and the name of its key. A part after {@code #} changes only the
   *     serial number
   * @param unit its OU; null for an authority
   * @param issuer null for a root
   */
  Holder(Choices choices, String name, String unit, Holder issuer, byte[]... more)
      throws GeneralSecurityException, IOException {
    this.choices = choices;
    String common = name.split("#", -1)[0];
    keys =
        keys(common, choices.of("key", "P-224", "P-384", "P-521", "secp256k1", "RSA", "Ed25519"));
    hash = choices.of("hash", "SHA1", "SHA224", "SHA384", "SHA512", "PSS", "no NULL");
    subject = subject(common, unit);
    keyId = common.getBytes(UTF_8);
    String count = choices.of("serial", "0", "-5");
    serial = number(count.isEmpty() ? name.hashCode() & 0xffffff : Long.parseLong(count));
    Holder signer = issuer == null ? this : issuer;
    String begin = choices.of("begin", "100101000000Z", "20600101000000Z", "2001010000Z");
    String end = choices.of("end", "200101000000Z", "210101000000Z", "99991231235959Z");
    List<byte[]> extensions = extensions(unit == null, signer);
    extensions.addAll(List.of(more));
    extensions.removeIf(each -> each.length == 0);
    String version = choices.of("version", "1", "3");
    byte[] body =
        sequence(
            of(0xa0, number(version.isEmpty() ? 2 : Long.parseLong(version))),
            serial,
            signer.algorithm(),
            signer.subject,
            sequence(time(begin, "200101000000Z"), time(end, "400101000000Z")),
            subject,
            publicKey(),
            choices.has("unique id") ? hex("82020001") : NONE,
            of(0xa3, sequence(damaged("extension", extensions))));
    pem = pem("CERTIFICATE", signer.document(choices, body), choices);
  }

  private byte[][] damaged(String what, List<byte[]> parts) {
    if (choices.has("damaged " + what)) {
      int last = parts.size() - 1;
      int at = choices.random.nextBoolean() ? last : choices.random.nextInt(parts.size());
      parts.set(at, Asn1.damage(parts.get(at), choices.random));
    }
    return parts.toArray(byte[][]::new);
  }

  private byte[] publicKey() {
    byte[] encoded = keys.getPublic().getEncoded();
    String modulus = choices.of("RSA modulus", "negative", "even", "short");
    String exponent = choices.of("RSA exponent", "1", "4", "-3", "4294967297");
    if (modulus.isEmpty() && exponent.isEmpty()) {
      return encoded;
    }
    String digits =
        (modulus.equals("negative") ? "" : "00")
            + "c5".repeat(modulus.equals("short") ? 64 : 256)
            + (modulus.equals("even") ? "02" : "01");
    byte[] key =
        sequence(of(2, hex(digits)), number(exponent.isEmpty() ? 3 : Long.parseLong(exponent)));
    return sequence(sequence(oid("1.2.840.113549.1.1.1"), of(5)), of(3, hex("00"), key));
  }

  private static byte[] time(String chosen, String ordinary) {
    String time = chosen.isEmpty() ? ordinary : chosen;
    return text(time.length() == 15 ? 24 : 23, time);
  }

  private byte[] subject(String common, String unit) {
    String form =
        choices.of(
            "name",
            "BMP",
            "BMP surrogate",
            "BMP OU",
            "numeric",
            "numeric letters",
            "T61",
            "universal",
            "visible",
            "printable @",
            "bad UTF-8",
            "empty",
            "empty part",
            "UUID",
            "host",
            "no OU",
            "two OUs");
    byte[] extra =
        switch (form) {
          case "BMP" -> attribute("2.5.4.10", of(30, "B\u00fcro".getBytes(UTF_16BE)));
          case "BMP surrogate" -> attribute("2.5.4.10", of(30, hex("d83dde00")));
          case "numeric" -> attribute("2.5.4.5", text(18, "12 34"));
          case "numeric letters" -> attribute("2.5.4.5", text(18, "12a"));
          case "T61" -> attribute("2.5.4.10", text(20, "B\u00fcro"));
          case "universal" -> attribute("2.5.4.10", of(28, hex("00000041")));
          case "visible" -> attribute("2.5.4.10", text(26, "a"));
          case "printable @" -> attribute("2.5.4.10", text(19, "a@b"));
          case "bad UTF-8" -> attribute("2.5.4.10", of(12, hex("eda080")));
          case "empty part" -> of(0x31);
          case "UUID" -> attribute(UUID, text(12, "a"));
          case "two OUs" -> attribute("2.5.4.11", text(12, "peer"));
          default -> NONE;
        };
    byte[] units = NONE;
    if (unit != null && !form.equals("no OU")) {
      boolean wide = form.equals("BMP OU");
      units =
          attribute("2.5.4.11", wide ? of(30, (unit + "\0").getBytes(UTF_16BE)) : text(19, unit));
    }
    byte[] name = attribute("2.5.4.3", text(12, form.equals("host") ? "a.org.test" : common));
    return form.equals("empty") ? sequence() : sequence(extra, units, name);
  }

  private static byte[] attribute(String type, byte[] value) {
    return of(0x31, sequence(oid(type), value));
  }

  static byte[] extension(String id, boolean critical, byte[] value) {
    return sequence(oid(id), critical ? hex("0101ff") : NONE, of(4, value));
  }

  private List<byte[]> extensions(boolean isAuthority, Holder issuer) {
    List<byte[]> all = new ArrayList<>();
    String basic = choices.of("authority", "opposite", "missing", "0", "1", "-1");
    if (!basic.equals("missing")) {
      byte[] flag = isAuthority != basic.equals("opposite") ? hex("0101ff") : NONE;
      byte[] length = basic.matches("-?\\d") ? number(Long.parseLong(basic)) : NONE;
      all.add(extension("2.5.29.19", true, sequence(flag, length)));
    }
    String usage = choices.of("key usage", "03020780", "030100", "03020204");
    all.add(extension("2.5.29.15", true, hex(usage.isEmpty() ? "03020186" : usage)));
    String id = choices.of("key id", "missing", "critical", "empty");
    if (!id.equals("missing")) {
      all.add(
          extension("2.5.29.14", id.equals("critical"), of(4, id.equals("empty") ? NONE : keyId)));
    }
    byte[] names = alternativeName();
    if (names.length > 0) {
      all.add(extension("2.5.29.17", choices.random.nextBoolean(), sequence(names)));
    }
    byte[] uri = text(0x86, "http://ca.org.test/a");
    byte[] server = oid("1.3.6.1.5.5.7.3.1");
    byte[] policy = sequence(oid("1.2.3"), sequence(sequence(server, text(22, "a"))));
    boolean critical = choices.has("critical");
    String kind =
        choices.of(
            "extension",
            "unknown",
            "UUID",
            "31 bits",
            "32 bits",
            "twice",
            "server",
            "client",
            "UUID usage",
            "policy",
            "policy twice",
            "UUID policy",
            "policy constraints",
            "points",
            "relative point",
            "access",
            "UUID access",
            "issuer id",
            "DNS constraint",
            "IP constraint",
            "critical directory name",
            "critical other name");
    all.add(
        switch (kind) {
          case "unknown" -> extension("1.2.3.4", critical, of(5));
          case "UUID" -> extension(UUID, critical, of(5));
          case "31 bits" -> extension("1.2.2147483647", critical, of(5));
          case "32 bits" -> extension("1.2.2147483648", critical, of(5));
          case "twice" -> all.get(0);
          case "server" -> extension("2.5.29.37", critical, sequence(server));
          case "client" -> extension("2.5.29.37", critical, sequence(oid("1.3.6.1.5.5.7.3.2")));
          case "UUID usage" -> extension("2.5.29.37", critical, sequence(server, oid(UUID)));
          case "policy" -> extension("2.5.29.32", critical, sequence(policy));
          case "policy twice" -> extension("2.5.29.32", critical, sequence(policy, policy));
          case "UUID policy" -> extension("2.5.29.32", critical, sequence(sequence(oid(UUID))));
          case "policy constraints" -> extension("2.5.29.36", critical, hex("3003800105"));
          case "points" -> extension("2.5.29.31", critical, point(of(0xa0, uri, uri)));
          case "relative point" ->
              extension("2.5.29.31", critical, point(of(0xa1, sequence(server, text(12, "a")))));
          case "access", "UUID access" ->
              extension(
                  "1.3.6.1.5.5.7.1.1",
                  critical,
                  sequence(
                      sequence(oid(kind.equals("access") ? "1.3.6.1.5.5.7.48.1" : UUID), uri)));
          case "issuer id" -> extension("2.5.29.35", critical, issuer.fullKeyId());
          case "DNS constraint" -> constraints(0xa0, text(0x82, "org.test"));
          case "IP constraint" -> constraints(0xa0, of(0x87, hex("0a000000ff000000")));
          case "critical directory name" ->
              extension("2.5.29.17", true, sequence(of(0xa4, subject)));
          case "critical other name" ->
              extension("2.5.29.17", true, sequence(of(0xa0, server, of(0xa0, text(12, "a")))));
          default -> NONE;
        });
    return all;
  }

  private byte[] fullKeyId() {
    return sequence(of(0x80, keyId), of(0xa1, of(0xa4, subject)), hex("820105"));
  }

  private static byte[] point(byte[] name) {
    return sequence(sequence(of(0xa0, name)));
  }

  static byte[] constraints(int tag, byte[] base) {
    return extension("2.5.29.30", true, sequence(of(tag, sequence(base))));
  }

  private byte[] alternativeName() {
    String name =
        choices.of(
            "alternative",
            "2 a.org.test",
            "2 A.ORG.test",
            "2 org.test",
            "2 *.org.test",
            "2 ",
            "2 xorg.test",
            "2 a..org.test",
            "2 a.org.test.",
            "2 .org.test",
            "2 a b.org.test",
            "2 \u00fc.test",
            "1 a@org.test",
            "1 nobody",
            "7 abcd",
            "7 abc",
            "6 urn:uuid:1",
            "6 https://org.test/a?b=c#d",
            "6 ldap:///CN=a%20b?c",
            "6 https://org.test/%zz",
            "6 spiffe://org.test/a",
            "6 https://10.0.0.1/",
            "6 https://org.test:x/",
            "6 https://a..test/",
            "6 mailto:a@org.test",
            "6 https://u@org.test",
            "6 ://a");
    return name.isEmpty() ? NONE : text(0x80 + name.charAt(0) - '0', name.substring(2));
  }

  /** A revocation list of this authority. */
  ByteString revoke(Choices list, Holder revoked) throws GeneralSecurityException, IOException {
    String form =
        list.of(
            "list",
            "DER",
            "no key id",
            "full key id",
            "UUID",
            "UUID reason",
            "no version",
            "large version",
            "no entry");
    byte[] id = form.equals("full key id") ? fullKeyId() : sequence(of(0x80, keyId));
    byte[] reason =
        extension(form.equals("UUID reason") ? UUID : "2.5.29.21", false, hex("0a0101"));
    byte[] date = text(23, "210101000000Z");
    byte[] version = number(1);
    if (form.endsWith("version")) {
      version = form.equals("no version") ? NONE : of(2, hex("010000000000000001"));
    }
    byte[] body =
        sequence(
            version,
            algorithm(),
            subject,
            date,
            date,
            form.equals("no entry")
                ? NONE
                : sequence(sequence(revoked.serial, date, sequence(reason))),
            of(
                0xa0,
                sequence(
                    extension(form.equals("UUID") ? UUID : "2.5.29.20", false, number(1)),
                    form.equals("no key id") ? NONE : extension("2.5.29.35", false, id))));
    byte[] der = document(list, body);
    return form.equals("DER") ? ByteString.copyFrom(der) : pem("X509 CRL", der, list);
  }

  private static ByteString pem(String type, byte[] der, Choices choices) {
    String text =
        "-----BEGIN %s-----\n%s\n-----END %s-----\n"
            .formatted(
                type, Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der), type);
    return ByteString.copyFromUtf8(
        switch (choices.of(
            "PEM", "CRLF", "comment", "indented", "twice", "header", "cut", "type")) {
          case "CRLF" -> text.replace("\n", " \r\n");
          case "comment" -> "a comment\n" + text + "another";
          case "indented" -> text.replace("\n", "\n ");
          case "twice" -> text + text;
          case "header" -> text.replaceFirst("\n", "\nA: b\n\n");
          case "cut" -> text.substring(0, text.length() - 3);
          case "type" -> text.replace(type, "OTHER");
          default -> text;
        });
  }

  private byte[] document(Choices form, byte[] intact)
      throws GeneralSecurityException, IOException {
    byte[] body = form.has("damaged body") ? Asn1.damage(intact, form.random) : intact;
    List<Object> request = List.of(keys, hash, ByteString.copyFrom(body));
    if (!SIGNATURES.containsKey(request)) {
      SIGNATURES.put(request, sign(hash, body));
    }
    byte[] signature = SIGNATURES.get(request);
    signature =
        switch (form.of("signature", "high s", "zero", "damaged")) {
          case "high s" -> withS(signature, true);
          case "zero" -> sequence(number(0), number(1));
          case "damaged" -> Asn1.damage(sequence(number(1), number(1)), form.random);
          default -> signature;
        };
    return sequence(body, algorithm(), of(3, hex("00"), signature));
  }

  private boolean isRsa() {
    return keys.getPublic().getAlgorithm().equals("RSA");
  }

  private byte[] algorithm() {
    if (isRsa() && hash.equals("PSS")) {
      byte[] sha256 = sequence(oid("2.16.840.1.101.3.4.2.1"), of(5));
      byte[] mask = sequence(oid("1.2.840.113549.1.1.8"), sha256);
      return sequence(
          oid("1.2.840.113549.1.1.10"),
          sequence(of(0xa0, sha256), of(0xa1, mask), of(0xa2, number(32))));
    } else if (isRsa()) {
      Map<String, Integer> ids = Map.of("SHA1", 5, "SHA224", 14, "SHA384", 12, "SHA512", 13);
      return sequence(oid("1.2.840.113549.1.1." + ids.getOrDefault(hash, 11)), of(5));
    }
    Map<String, String> ids =
        Map.of("SHA1", "1", "SHA224", "3.1", "SHA384", "3.3", "SHA512", "3.4");
    boolean isEcdsa = keys.getPublic() instanceof ECPublicKey;
    return sequence(
        oid(isEcdsa ? "1.2.840.10045.4." + ids.getOrDefault(hash, "3.2") : "1.3.101.112"));
  }

  /** Signs a message as Fabric demands. */
  ByteString sign(ByteString message) throws GeneralSecurityException, IOException {
    return ByteString.copyFrom(sign("", message.toByteArray()));
  }

  private byte[] sign(String form, byte[] message) throws GeneralSecurityException, IOException {
    String name = form.startsWith("SHA") ? form : "SHA256";
    byte[] signed = message;
    if (isRsa() && form.equals("no NULL")) {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(message);
      signed = sequence(sequence(oid("2.16.840.1.101.3.4.2.1")), of(4, digest));
      name = "NONEwithRSA";
    } else if (isRsa()) {
      name += form.equals("PSS") ? "withRSAandMGF1" : "withRSA";
    } else {
      name = keys.getPublic() instanceof ECPublicKey ? name + "withECDSA" : "Ed25519";
    }
    Signature signer = Signature.getInstance(name, PROVIDER);
    signer.initSign(keys.getPrivate());
    signer.update(signed);
    return withS(signer.sign(), false);
  }

  private byte[] withS(byte[] signature, boolean high) throws IOException {
    if (!(keys.getPublic() instanceof ECPublicKey key)) {
      return signature;
    }
    BigInteger order = key.getParams().getOrder();
    BigInteger[] rs = StandardDSAEncoding.INSTANCE.decode(order, signature);
    BigInteger other = order.subtract(rs[1]);
    return StandardDSAEncoding.INSTANCE.encode(
        order, rs[0], high ? other.max(rs[1]) : other.min(rs[1]));
  }

  private static KeyPair keys(String name, String kind) throws GeneralSecurityException {
    if (!KEYS.containsKey(name + kind)) {
      boolean isEcdsa = !kind.equals("RSA") && !kind.equals("Ed25519");
      KeyPairGenerator generator = KeyPairGenerator.getInstance(isEcdsa ? "EC" : kind, PROVIDER);
      if (isEcdsa) {
        generator.initialize(new ECGenParameterSpec(kind.isEmpty() ? "P-256" : kind));
      } else if (kind.equals("RSA")) {
        generator.initialize(2048);
      }
      KEYS.put(name + kind, generator.generateKeyPair());
    }
    return KEYS.get(name + kind);
  }
}
