package org.remora.checking.adversary;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Abort;
import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.broadcast.BroadcastRegisters;
import org.remora.byzantine.cheapquorum.CheapQuorumRegisters;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.common.Signed;
import org.remora.byzantine.common.Statement;
import org.remora.checking.byzantine.Deviation;
import org.remora.checking.byzantine.TamperedProcess;
import org.remora.memory.Coin;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.internal.Names;

/**
 * The attacks that a Byzantine process can run in tests. They use knowledge of the protocol's
 * registers and messages. Random choices come from the process's source of randomness.
 */
public enum Behaviour {
  /** Runs the algorithm, and stops writing at some point. */
  CRASH_LATE {
    @Override
    public void start(Attack attack) {
      Steps steps = new Steps(attack, 60);
      run(
          attack,
          new TamperedProcess.Tampering() {
            @Override
            public @Nullable Value write(int memory, Region region, int register, Value value) {
              return steps.betray() ? null : value;
            }
          });
    }
  },

  /**
   * Runs the algorithm twice on the same registers, with two inputs. Both runs sign with the same
   * key and write to the same places. Each write reaches only some memories, and the other run may
   * overwrite it later. So memories hold different values, and readers see different values at
   * different times.
   */
  EQUIVOCATE {
    @Override
    public void start(Attack attack) {
      long dropsOneIn = 2 + attack.process().coin().below(4);
      for (Value face : List.of(attack.input(), attack.other())) {
        TamperedProcess process =
            new TamperedProcess(
                attack.process(),
                new TamperedProcess.Tampering() {
                  @Override
                  public @Nullable Value write(
                      int memory, Region region, int register, Value value) {
                    return attack.process().coin().below(dropsOneIn) == 0 ? null : value;
                  }
                });
        Deviation.NONE
            .join(attack.algorithm(), process, attack.omega(), attack.instance())
            .propose(face, 9)
            .exceptionally(aborted -> face);
      }
    }
  },

  /**
   * Runs the algorithm, but about half of its signatures are forged: random bytes, or signatures of
   * its other messages.
   */
  FORGE {
    @Override
    public void start(Attack attack) {
      List<Value> made = new ArrayList<>();
      run(
          attack,
          new TamperedProcess.Tampering() {
            @Override
            public Signer signer(Signer honest) {
              return new Signer() {
                @Override
                public Value sign(Value message) {
                  Value signature = honest.sign(message);
                  if (made.size() < REMEMBERED_MAX) {
                    made.add(signature);
                  }
                  Coin coin = attack.process().coin();
                  return coin.flip()
                      ? signature
                      : coin.flip() ? made.get((int) coin.below(made.size())) : noise(coin, 64);
                }

                @Override
                public boolean verify(int process, Value message, Value signature) {
                  return honest.verify(process, message, signature);
                }

                @Override
                public Value group() {
                  return honest.group();
                }
              };
            }
          });
    }
  },

  /** Panics at once, and otherwise runs the algorithm. */
  PANIC_EARLY {
    @Override
    public void start(Attack attack) {
      panicAfter(attack, 1);
      run(attack, new TamperedProcess.Tampering() {});
    }
  },

  /** Runs the algorithm, and panics at some later time. */
  PANIC_LATE {
    @Override
    public void start(Attack attack) {
      panicAfter(attack, 1 + attack.process().coin().below(60_000));
      run(attack, new TamperedProcess.Tampering() {});
    }
  },

  /**
   * Claims that its own value is unanimous, with the signatures that it and its accomplices can
   * make. Or claims to have the leader's signature on it.
   */
  FALSE_UNANIMITY {
    @Override
    public void start(Attack attack) {
      panicAfter(attack, 1 + attack.process().coin().below(20_000));
      join(
          attack,
          attack.process(),
          new Deviation() {
            @Override
            public Abort claim(@Nullable Abort honest) {
              Certificate proof =
                  certificate(
                      attack,
                      new Statement(
                          Statement.Kind.COPY,
                          attack.instance().number(),
                          CheapQuorumRegisters.LEADER,
                          0,
                          attack.other()));
              Coin coin = attack.process().coin();
              return coin.below(3) == 0
                  ? new Abort(attack.other(), Abort.SIGNED, noise(coin, 32))
                  : new Abort(attack.other(), Abort.UNANIMOUS, proof.encode());
            }
          });
    }
  },

  /**
   * Replaces some of its writes with earlier ones, which include copies of other processes'
   * messages.
   */
  STALE_REPLAY {
    @Override
    public void start(Attack attack) {
      List<Value> written = new ArrayList<>();
      run(
          attack,
          new TamperedProcess.Tampering() {
            @Override
            public Value write(int memory, Region region, int register, Value value) {
              Coin coin = attack.process().coin();
              if (written.size() < REMEMBERED_MAX) {
                written.add(value);
              }
              return coin.below(3) == 0 ? written.get((int) coin.below(written.size())) : value;
            }
          });
    }
  },

  /**
   * Reports a false history: messages with changed, missing or invented parts, or a message that
   * tells every process a different decision.
   */
  LIE_IN_HISTORY {
    @Override
    public void start(Attack attack) {
      Steps steps = new Steps(attack, 6);
      join(
          attack,
          attack.process(),
          new Deviation() {
            @Override
            public Value tell(Value message) {
              Coin coin = attack.process().coin();
              if (!steps.betray() || coin.flip()) {
                return message;
              }
              return coin.flip() ? changed(coin, message) : decisions(attack.process());
            }
          });
    }
  },

  /**
   * Runs the algorithm up to some step. After that it drops its writes, or writes random, changed
   * or old values.
   */
  BETRAY {
    @Override
    public void start(Attack attack) {
      Steps steps = new Steps(attack, 80);
      List<Value> written = new ArrayList<>();
      run(
          attack,
          new TamperedProcess.Tampering() {
            @Override
            public @Nullable Value write(int memory, Region region, int register, Value value) {
              if (written.size() < REMEMBERED_MAX) {
                written.add(value);
              }
              if (!steps.betray()) {
                return value;
              }
              Coin coin = attack.process().coin();
              return switch ((int) coin.below(4)) {
                case 0 -> null;
                case 1 -> noise(coin, 1 + (int) coin.below(200));
                case 2 -> changed(coin, value);
                default -> written.get((int) coin.below(written.size()));
              };
            }
          });
    }
  },

  /**
   * Runs the algorithm, and also certifies messages that were never sent. For every accomplice as
   * the sender, it writes an L2 with the signatures of all accomplices.
   */
  COLLUDE {
    @Override
    public void start(Attack attack) {
      run(attack, new TamperedProcess.Tampering() {});
      if (attack.algorithm().decidesAlways()) {
        ProcessContext process = attack.process();
        process.execute(() -> certify(attack, 1));
      }
    }

    private void certify(Attack attack, int k) {
      ProcessContext process = attack.process();
      ByzantineInstance instance = attack.instance();
      Region own = BroadcastRegisters.region(instance, process.self());
      for (ProcessContext sender : attack.accomplices()) {
        Value message = noise(process.coin(), 40);
        Certificate proof =
            certificate(
                attack,
                new Statement(Statement.Kind.L1, instance.number(), sender.self(), k, message));
        Value original =
            new Signed(
                    message,
                    sender
                        .signer()
                        .sign(
                            attack.encode(
                                new Statement(
                                    Statement.Kind.VALUE,
                                    instance.number(),
                                    sender.self(),
                                    k,
                                    message))))
                .encode();
        int register = BroadcastRegisters.register(instance, sender.self(), k);
        for (int memory = 1; memory <= process.memories(); memory++) {
          process
              .memory(memory)
              .write(own, register + BroadcastRegisters.L2, proof.encode(), outcome -> {});
          if (process.coin().flip()) {
            process
                .memory(memory)
                .write(own, register + BroadcastRegisters.VALUE, original, outcome -> {});
          }
        }
      }
      if (k < Math.min(8, instance.broadcastsMax())) {
        process.clock().after(1 + process.coin().below(20_000), () -> certify(attack, k + 1));
      }
    }
  };

  private static final int REMEMBERED_MAX = 256;

  /** The channel on which Paxos announces decisions. */
  private static final int LEARNING = 2;

  /** The name on the command line, such as {@code panic-early}. */
  public String commandName() {
    return Names.of(this);
  }

  /**
   * Starts this behaviour at the process of an attack. Call it on the process's event loop, or
   * before the process runs.
   */
  public abstract void start(Attack attack);

  /** Runs the algorithm on a tampered process. */
  private static void run(Attack attack, TamperedProcess.Tampering tampering) {
    join(attack, new TamperedProcess(attack.process(), tampering), Deviation.NONE);
  }

  private static void join(Attack attack, ProcessContext process, Deviation deviation) {
    deviation
        .join(attack.algorithm(), process, attack.omega(), attack.instance())
        .propose(attack.input(), 9)
        .exceptionally(aborted -> attack.input());
  }

  /** Panics after some time, with or without a reason. */
  private static void panicAfter(Attack attack, long nanos) {
    if (attack.algorithm().isFast()) {
      ProcessContext process = attack.process();
      process.execute(() -> process.clock().after(nanos, () -> panic(attack)));
    }
  }

  private static void panic(Attack attack) {
    ProcessContext process = attack.process();
    Region own = CheapQuorumRegisters.region(attack.instance(), process.self());
    Region leader = CheapQuorumRegisters.leaderRegion(attack.instance());
    for (int memory = 1; memory <= process.memories(); memory++) {
      process.memory(memory).write(own, CheapQuorumRegisters.PANIC, Value.of("!"), outcome -> {});
      process
          .memory(memory)
          .changePermission(leader, Permission.readOnly(process.processes()), outcome -> {});
    }
  }

  /** A certificate with the signatures of all accomplices. */
  private static Certificate certificate(Attack attack, Statement statement) {
    SortedMap<Integer, Value> signatures = new TreeMap<>();
    for (ProcessContext accomplice : attack.accomplices()) {
      Signer signer = accomplice.signer();
      signatures.put(accomplice.self(), signer.sign(attack.encode(statement)));
    }
    return new Certificate(statement.content(), signatures);
  }

  private static Value noise(Coin coin, int length) {
    byte[] bytes = new byte[length];
    for (int i = 0; i < length; i++) {
      bytes[i] = (byte) coin.below(256);
    }
    return Value.of(bytes);
  }

  /** A message without events that tells each process a different decision. */
  private static Value decisions(ProcessContext process) {
    int n = process.processes();
    ValueWriter writer = new ValueWriter();
    writer.putInt(0).putInt(n);
    for (int to = 1; to <= n; to++) {
      Value decided = new ValueWriter().putByte(1).putValue(Value.of("" + to)).toValue();
      writer.putInt(to).putInt(LEARNING).putValue(decided);
    }
    return writer.toValue();
  }

  /** The same bytes with one changed, or with some cut off, or with one added. */
  private static Value changed(Coin coin, Value value) {
    byte[] bytes = value.toBytes();
    if (bytes.length == 0) {
      return noise(coin, 1);
    }
    switch ((int) coin.below(4)) {
      case 0 -> bytes = Arrays.copyOf(bytes, (int) coin.below(bytes.length));
      case 1 -> bytes = Arrays.copyOf(bytes, bytes.length + 1);
      default -> bytes[(int) coin.below(bytes.length)] ^= (byte) (1 + coin.below(255));
    }
    return Value.of(bytes);
  }

  /** Counts the steps until a process departs from the algorithm. */
  private static final class Steps {
    private long left;

    Steps(Attack attack, int max) {
      left = attack.process().coin().below(max);
    }

    boolean betray() {
      return left-- <= 0;
    }
  }
}
