package org.remora.checking.adversary;

import java.util.List;
import org.remora.byzantine.ByzantineAlgorithm;
import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.common.Statement;
import org.remora.crash.Omega;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * The parameters with which a Byzantine process attacks one instance of agreement.
 *
 * @param algorithm the algorithm that the correct processes run
 * @param instance the instance
 * @param process the Byzantine process
 * @param omega the leader detector (Ω) that the process may use
 * @param input the value that the process tries to get decided
 * @param other a second value, which the process uses to make conflicting statements
 * @param accomplices the Byzantine processes whose signers this process may use, including itself.
 *     A signer may only be used on the event loop of its process, so list only processes that share
 *     this process's event loop
 */
public record Attack(
    ByzantineAlgorithm algorithm,
    ByzantineInstance instance,
    ProcessContext process,
    Omega omega,
    Value input,
    Value other,
    List<ProcessContext> accomplices) {
  /** An attack by a single process. */
  public static Attack alone(
      ByzantineAlgorithm algorithm,
      ByzantineInstance instance,
      ProcessContext process,
      Omega omega,
      Value input,
      Value other) {
    return new Attack(algorithm, instance, process, omega, input, other, List.of(process));
  }

  /** The bytes to sign so that correct processes accept the statement. */
  Value encode(Statement statement) {
    return statement.encode(algorithm.domain(instance, process.signer()));
  }
}
