package org.remora.byzantine.log.state;

import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.common.Signatures;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.crash.log.machine.Applier;
import org.remora.log.internal.FeatureTable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.release.Release;

/**
 * The features that are on, and the command that switches one on. That command is a certificate:
 * the feature's name with the signatures of all replicas, or of f + 1 for a {@linkplain
 * Release#BASE base feature}.
 *
 * <p>Safety: a correct replica signs only features that it supports. So a certificate of all
 * replicas is in the log only if all correct replicas understand it. Any other command goes to the
 * state machine, however much it resembles a certificate. No votes are counted in the replicated
 * state, because a liar's vote would change that state only at upgraded replicas.
 *
 * <p>The f + 1 signatures are over a statement of their own, and one is of a correct replica. So no
 * liar can have stored such a certificate while replicas still passed it to the state machine, and
 * a replay of stored entries switches at the same entry as their first run. Those entries may have
 * certificates of all replicas also for a base feature.
 */
public final class FeatureSwitch {
  private static final Value PREFIX = Value.of("\0Remora feature\0");

  /** The rounds of the statements for a certificate of all replicas, and for one of f + 1. */
  private static final long BY_ALL = 0;

  private static final long BY_SOME = 1;

  private final Config config;
  private final ByzantineLogRules rules;
  private final Signatures signatures;
  private volatile FeatureTable table = FeatureTable.EMPTY;

  FeatureSwitch(Config config, ByzantineLogRules rules, Signatures signatures) {
    this.config = config;
    this.rules = rules;
    this.signatures = signatures;
  }

  /** The features that are on after the last applied entry. For any thread. */
  public FeatureTable table() {
    return table;
  }

  /** Switches on the features with which the log begins, as of entry 0. */
  void begin(Applier machine) {
    for (String feature : config.features()) {
      table = table.with(feature, 0, rules.release());
      machine.switchedOn(feature, 0);
    }
  }

  /** This replica's signature for a feature. */
  public Value endorse(String feature) {
    long round = Release.BASE.contains(feature) ? BY_SOME : BY_ALL;
    return signatures.sign(Statement.Kind.FEATURE, 0, round, Value.of(feature));
  }

  /** The endorsements for the certificate of a feature: for a base feature f + 1 valid ones. */
  public SortedMap<Integer, Value> select(String feature, SortedMap<Integer, Value> endorsements) {
    if (!Release.BASE.contains(feature)) {
      return endorsements;
    }
    SortedMap<Integer, Value> valid = new TreeMap<>(endorsements);
    Certificate all = new Certificate(Value.of(feature), endorsements);
    valid.keySet().retainAll(signers(all, BY_SOME).limit(config.faults() + 1L).boxed().toList());
    return valid;
  }

  /** The command that switches a feature on, if the signatures are valid and complete. */
  public static Value command(String feature, SortedMap<Integer, Value> endorsements) {
    Value certificate = new Certificate(Value.of(feature), endorsements).encode();
    return new ValueWriter().putBytes(PREFIX).putBytes(certificate).toValue();
  }

  /** The feature that a replica's command switches on; null if none. Any input is safe. */
  public @Nullable String switchedOnBy(Value command) {
    int rest = command.length() - PREFIX.length();
    if (rest < 0 || command.byteAt(0) != 0 || !command.slice(0, PREFIX.length()).equals(PREFIX)) {
      return null;
    }
    Certificate certificate =
        Certificate.decode(
            command.slice(PREFIX.length(), rest), Release.NAME_BYTES_MAX, config.processes());
    if (certificate == null) {
      return null;
    }
    String feature = certificate.content().asText();
    boolean isProven =
        !rules.holds(Rule.CHECKS_FEATURE_SIGNATURES)
            || (Release.BASE.contains(feature)
                && signers(certificate, BY_SOME).count() > config.faults())
            || signers(certificate, BY_ALL).count() == config.replicas().size();
    return isProven ? feature : null;
  }

  private IntStream signers(Certificate certificate, long round) {
    return config.replicas().stream().filter(replica -> hasSigned(replica, certificate, round));
  }

  private boolean hasSigned(int replica, Certificate certificate, long round) {
    Value signature = certificate.signatures().get(replica);
    return signature != null
        && signatures.verify(
            replica, Statement.Kind.FEATURE, 0, round, certificate.content(), signature);
  }

  /**
   * Applies a replica's command if it switches a feature on; false if it is for the state machine.
   *
   * @throws UnknownFeatureError if this release lacks the feature
   */
  boolean apply(long index, Value command, Applier machine) {
    String feature = switchedOnBy(command);
    if (feature != null) {
      try {
        table = table.with(feature, index, rules.release());
      } catch (MalformedValueException unknown) {
        throw new UnknownFeatureError("entry " + index + " holds " + unknown.getMessage());
      }
      machine.switchedOn(feature, index);
    }
    return feature != null;
  }

  /** Stops the replica, as each linkage error does. An exception would be the command's result. */
  private static final class UnknownFeatureError extends LinkageError {
    private static final long serialVersionUID = 1;

    UnknownFeatureError(String message) {
      super(message);
    }
  }

  /** Replaces the table by that of a snapshot. */
  void restore(@Nullable ValueReader encoded) {
    table =
        encoded == null ? FeatureTable.EMPTY : FeatureTable.decodeFrom(encoded, rules.release());
  }

  /** Keeps the features of the predecessor, because its state may have their formats. */
  void succeed(FeatureSwitch predecessor) {
    table = predecessor.table;
  }
}
