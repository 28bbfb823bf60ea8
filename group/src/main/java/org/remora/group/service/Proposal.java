package org.remora.group.service;

import java.util.HashMap;
import java.util.Map;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.hash.Sha256;

/**
 * A program that a member wants its group to run.
 *
 * @param snapshot the state that the group begins with; empty to keep the present one
 * @param backup the hash of the backup that this state comes from; else empty
 */
record Proposal(int version, Value shape, Value snapshot, Value backup) {
  static Proposal of(Program program, Value snapshot, Value backup) {
    return new Proposal(program.version(), program.schema().shape().encode(), snapshot, backup);
  }

  static Proposal decode(Value bytes) {
    ValueReader in = new ValueReader(bytes);
    return new Proposal(in.takeInt(), Control.takeCopy(in), in.takeValue(), Control.takeCopy(in));
  }

  /**
   * A proposal in parts, by their hashes. Each has the hash of the next, so a vote for the first
   * one binds all, and any replica may send them.
   */
  record Parts(Value first, Map<Value, Value> byHash) {}

  Parts split(int bytesMax) {
    Value bytes =
        new ValueWriter()
            .putInt(version)
            .putValue(shape)
            .putValue(snapshot)
            .putValue(backup)
            .toValue();
    Map<Value, Value> byHash = new HashMap<>();
    Value next = Value.EMPTY;
    for (int end = bytes.length(); end > 0; end -= bytesMax) {
      int length = Math.min(end, bytesMax);
      Value part =
          new ProposalVotes.Part(
                  ProposalVotes.Part.PROPOSAL, bytes.slice(end - length, length), next)
              .encode();
      next = Sha256.of(part);
      byHash.put(next, part);
    }
    return new Parts(next, byHash);
  }
}
