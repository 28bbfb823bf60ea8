package org.remora.byzantine.common;

import java.util.LinkedHashMap;
import java.util.Map;
import org.remora.memory.ProcessSet;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.internal.Forgettable;

/**
 * Signs {@link Statement}s for one process in one consensus instance, and verifies the signatures
 * that this process reads. The process polls the shared memories, and so reads the same signatures
 * again and again. Verification results are therefore cached. The cache is bounded and also holds
 * failed verifications, so a Byzantine process can flood it with invalid signatures. That only
 * costs time: an evicted signature is verified again.
 */
public final class Signatures {
  private static final int REMEMBERED_MAX = 2048;

  /** The cache holds content up to this size, so that a hit needs no digest. */
  private static final int SHORT_BYTES = 96;

  private final int self;
  private final Signer signer;
  private final int instance;
  private final Value domain;
  private final ByzantineRules rules;
  private ProcessSet refused = ProcessSet.none();

  @Forgettable
  private final Map<Value, Boolean> checked =
      new LinkedHashMap<>(64, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Value, Boolean> eldest) {
          return size() > REMEMBERED_MAX;
        }
      };

  /**
   * The signatures of one process.
   *
   * @param domain signed with each statement, so that the signature is valid nowhere else
   */
  public Signatures(int self, Signer signer, int instance, Value domain) {
    this(self, signer, instance, domain, ByzantineRules.KEPT);
  }

  /** As the public constructor, with rules that may be broken. */
  public Signatures(int self, Signer signer, int instance, Value domain, ByzantineRules rules) {
    this.self = self;
    this.signer = signer;
    this.instance = instance;
    this.domain = rules.namesItsRun() ? domain : Value.EMPTY;
    this.rules = rules;
  }

  /** Lets {@link #verify} refuse all signatures of these processes. */
  public void refuse(ProcessSet processes) {
    refused = processes;
  }

  /** This process's signature over a statement. */
  public Value sign(Statement.Kind kind, int subject, long round, Value content) {
    Value statement = statement(kind, subject, round, content);
    Value signature = signer.sign(statement);
    Value covered = isShort(content) ? content : statement;
    checked.put(key(self, kind, subject, round, isShort(content), covered, signature), true);
    return signature;
  }

  /**
   * Whether {@code signature} is a valid signature of {@code process} over the statement. Any input
   * is safe.
   */
  public boolean verify(
      int process, Statement.Kind kind, int subject, long round, Value content, Value signature) {
    if (signature.length() > Certificate.SIGNATURE_BYTES_MAX || refused.contains(process)) {
      return false;
    }
    boolean isShort = isShort(content);
    Value covered = isShort ? content : statement(kind, subject, round, content);
    Value key = key(process, kind, subject, round, isShort, covered, signature);
    Boolean known = checked.get(key);
    if (known == null) {
      Value statement = isShort ? statement(kind, subject, round, content) : covered;
      known = signer.verify(process, statement, signature);
      checked.put(key, known);
    }
    return known;
  }

  /**
   * Whether {@code signature} is a valid signature over the statement by the owner of a public key,
   * who need not be a process of the group. Any input is safe.
   */
  public boolean verifyWith(
      Value publicKey,
      Statement.Kind kind,
      int subject,
      long round,
      Value content,
      Value signature) {
    if (signature.length() > Certificate.SIGNATURE_BYTES_MAX) {
      return false;
    }
    Value statement = statement(kind, subject, round, content);
    // No kind of statement has the code 0, so this differs from every key that verify() caches.
    Value key =
        new ValueWriter()
            .putInt(0)
            .putByte(0)
            .putValue(publicKey)
            .putValue(statement)
            .putValue(signature)
            .toValue();
    return checked.computeIfAbsent(key, any -> signer.verifyWith(publicKey, statement, signature));
  }

  private static boolean isShort(Value content) {
    return content.length() <= SHORT_BYTES;
  }

  /**
   * A key of the cache. It is a copy: a signature shares the memory of the message that it came
   * with, and the cache must not keep that.
   *
   * @param covered the content if it is short, else the encoded statement
   */
  private static Value key(
      int process,
      Statement.Kind kind,
      int subject,
      long round,
      boolean isShort,
      Value covered,
      Value signature) {
    int numbers = 2 * Integer.BYTES + 2 + Long.BYTES;
    return new ValueWriter(numbers + ValueWriter.sizeOf(covered) + ValueWriter.sizeOf(signature))
        .putInt(process)
        .putByte(kind.code())
        .putInt(subject)
        .putLong(round)
        .putByte(isShort ? 1 : 0)
        .putValue(covered)
        .putValue(signature)
        .toValue();
  }

  private Value statement(Statement.Kind kind, int subject, long round, Value content) {
    return rules.namesWhatItSigns()
        ? new Statement(kind, instance, subject, round, content).encode(domain)
        : Statement.digest(content);
  }
}
