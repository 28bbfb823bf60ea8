package org.remora.checking;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntFunction;
import org.remora.byzantine.common.Certificate;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/**
 * A certificate that a Byzantine process of an explored world may write.
 *
 * @param certificate the encoded certificate
 * @param needs the signatures in it that correct processes must have made before
 */
record Proof(Value certificate, List<Value> needs) {
  /** One proof of the message for each set of {@code size} signers among the processes. */
  static List<Proof> all(
      Value message, int size, int processes, ProcessSet liars, IntFunction<Value> signatureOf) {
    List<Proof> proofs = new ArrayList<>();
    for (int set = 0; set < 1 << processes; set++) {
      if (Integer.bitCount(set) == size) {
        SortedMap<Integer, Value> signatures = new TreeMap<>();
        List<Value> needs = new ArrayList<>();
        for (int p = 1; p <= processes; p++) {
          if ((set & (1 << (p - 1))) != 0) {
            Value signature = signatureOf.apply(p);
            signatures.put(p, signature);
            if (!liars.contains(p)) {
              needs.add(signature);
            }
          }
        }
        proofs.add(new Proof(new Certificate(message, signatures).encode(), needs));
      }
    }
    return proofs;
  }
}
