package org.remora.testing.corpus;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/** The messages of {@link TwoChain} as records, and their binary codec. */
final class TwoChainWire {
  private static final int SYNC = 1;
  private static final int PROPOSAL = 2;
  private static final int VOTE = 3;
  private static final int TIMEOUT = 4;

  sealed interface Packet {}

  /** The sender's highest certificates. */
  record Sync(Qc qc, @Nullable Tc tc) implements Packet {
    /** The round that the certificates begin. */
    long round() {
      return Math.max(qc.round, tc == null ? 0 : tc.round) + 1;
    }
  }

  /** Proposes to extend the certified block in {@code sync} by a command. */
  record Proposal(long round, String command, Sync sync, Signature signature) implements Packet {}

  record Vote(Block block, Signature signature) implements Packet {}

  record Timeout(long round, Sync sync, Signature signature) implements Packet {}

  /** A block. Its ledger has the commands of its ancestors, and then its own. */
  record Block(long round, long parentRound, List<String> ledger) {}

  record Signature(int signer, Value bytes) {
    static Signature by(ProcessContext process, Value statement) {
      return new Signature(process.self(), process.signer().sign(statement));
    }
  }

  /** A quorum certificate. */
  record Qc(long round, Block block, List<Signature> votes) {
    static final Qc GENESIS = new Qc(0, new Block(0, 0, List.of()), List.of());

    Block child(long inRound, String command) {
      return new Block(
          inRound, round, Stream.concat(block.ledger.stream(), Stream.of(command)).toList());
    }
  }

  /** A timeout certificate. */
  record Tc(long round, List<Claim> claims) {}

  /** The round of a validator's highest quorum certificate at its timeout. */
  record Claim(long qcRound, Signature signature) {}

  private TwoChainWire() {}

  static Value proposalStatement(Block block) {
    return putBlock(new ValueWriter().putByte(PROPOSAL), block).toValue();
  }

  static Value voteStatement(Block block) {
    return putBlock(new ValueWriter().putByte(VOTE), block).toValue();
  }

  static Value timeoutStatement(long round, long qcRound) {
    return new ValueWriter().putByte(TIMEOUT).putLong(round).putLong(qcRound).toValue();
  }

  static Value encode(Packet packet) {
    ValueWriter out = new ValueWriter();
    if (packet instanceof Sync sync) {
      putSync(out.putByte(SYNC), sync);
    } else if (packet instanceof Proposal proposal) {
      out.putByte(PROPOSAL).putLong(proposal.round).putValue(Value.of(proposal.command));
      putSync(out, proposal.sync);
      putSignature(out, proposal.signature);
    } else if (packet instanceof Vote vote) {
      putBlock(out.putByte(VOTE), vote.block);
      putSignature(out, vote.signature);
    } else if (packet instanceof Timeout timeout) {
      putSync(out.putByte(TIMEOUT).putLong(timeout.round), timeout.sync);
      putSignature(out, timeout.signature);
    }
    return out.toValue();
  }

  /** Throws {@link MalformedValueException} if the bytes are no packet. */
  static Packet decode(Value bytes) {
    ValueReader in = new ValueReader(bytes);
    Packet packet =
        switch (in.takeByte()) {
          case SYNC -> takeSync(in);
          case PROPOSAL ->
              new Proposal(in.takeLong(), in.takeValue().asText(), takeSync(in), takeSignature(in));
          case VOTE -> new Vote(takeBlock(in), takeSignature(in));
          case TIMEOUT -> new Timeout(in.takeLong(), takeSync(in), takeSignature(in));
          default -> throw new MalformedValueException("the type of the packet is unknown");
        };
    in.end();
    return packet;
  }

  private static void putSync(ValueWriter out, Sync sync) {
    putBlock(out.putLong(sync.qc.round), sync.qc.block).putInt(sync.qc.votes.size());
    sync.qc.votes.forEach(vote -> putSignature(out, vote));
    out.putByte(sync.tc == null ? 0 : 1);
    if (sync.tc != null) {
      out.putLong(sync.tc.round).putInt(sync.tc.claims.size());
      sync.tc.claims.forEach(claim -> putSignature(out.putLong(claim.qcRound), claim.signature));
    }
  }

  private static Sync takeSync(ValueReader in) {
    Qc qc = new Qc(in.takeLong(), takeBlock(in), takeList(in, () -> takeSignature(in)));
    Supplier<Claim> claim = () -> new Claim(in.takeLong(), takeSignature(in));
    return new Sync(qc, in.takeByte() == 0 ? null : new Tc(in.takeLong(), takeList(in, claim)));
  }

  private static ValueWriter putBlock(ValueWriter out, Block block) {
    out.putLong(block.round).putLong(block.parentRound).putInt(block.ledger.size());
    block.ledger.forEach(command -> out.putValue(Value.of(command)));
    return out;
  }

  private static Block takeBlock(ValueReader in) {
    return new Block(in.takeLong(), in.takeLong(), takeList(in, () -> in.takeValue().asText()));
  }

  private static void putSignature(ValueWriter out, Signature signature) {
    out.putInt(signature.signer).putValue(signature.bytes);
  }

  private static Signature takeSignature(ValueReader in) {
    return new Signature(in.takeInt(), in.takeValue());
  }

  private static <T> List<T> takeList(ValueReader in, Supplier<T> element) {
    List<T> list = new ArrayList<>();
    for (int left = in.takeInt(); left > 0; left--) {
      list.add(element.get());
    }
    return List.copyOf(list);
  }
}
