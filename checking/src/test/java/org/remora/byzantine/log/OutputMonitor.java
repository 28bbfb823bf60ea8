package org.remora.byzantine.log;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.log.catchup.AnswerLimits;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.CertificateRecord;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.state.History.Node;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Archive;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;
import org.remora.memory.registers.OwnSlot;

/**
 * Checks what correct replicas send and write, over all runs of each process.
 *
 * <ul>
 *   <li>At most one run of a process signs in an epoch.
 *   <li>A signature leaves a replica only when its archive has confirmed the entries.
 *   <li>Neither the certificate nor the checkpoint of an acknowledged mark goes back.
 *   <li>No process gets more entries and chunks in a period than its limit allows.
 * </ul>
 */
final class OutputMonitor {
  private final Config config;
  private final IntPredicate lies;
  private final Consumer<String> violation;

  /** By process and epoch, the run that has signed. */
  private final Map<List<Long>, Run> signers = new HashMap<>();

  /** By process, memory and its incarnation, the last acknowledged mark. */
  private final Map<List<Long>, CertificateRecord> marks = new HashMap<>();

  OutputMonitor(Config config, IntPredicate lies, Consumer<String> violation) {
    this.lies = lies;
    this.config = config;
    this.violation = violation;
  }

  /** Starts a new run of a process, which {@code starter} makes on the given context. */
  ByzantineReplica watch(
      ProcessContext process, Archive archive, Function<ProcessContext, ByzantineReplica> starter) {
    Run run = new Run(process, archive);
    ByzantineReplica replica =
        starter.apply(
            new MessageInterceptor(run, (from, to, message, send) -> run.sent(to, message)));
    run.core = replica.core;
    return replica;
  }

  private final class Run extends ForwardingProcess {
    private final long[] periods = new long[config.processes() + 1];
    private final int[] answers = new int[periods.length];

    private final Archive archive;
    private Core core;

    Run(ProcessContext process, Archive archive) {
      super(process);
      this.archive = archive;
    }

    private void checkKept(Message message) {
      Node node =
          switch (message.kind()) {
            case START, SIGNED -> core.history.find(message.hash());
            case CHECKPOINT -> core.history.find(Checkpoint.decode(message.body()).history());
            default -> null;
          };
      if (node != null
          && node.parent() != null
          && (node.record == 0 || node.record > archive.kept())) {
        violation.accept(
            self() + " sends " + message.kind() + " before its disk has entry " + node.index);
      }
    }

    Message sent(int to, Message message) {
      if (core.disk.exists()) {
        checkKept(message);
      }
      switch (message.kind()) {
        case START, PROPOSE, SIGNED -> {
          if (!equals(
              signers.computeIfAbsent(List.of((long) self(), message.epoch()), k -> this))) {
            violation.accept("two runs of " + self() + " sign in epoch " + message.epoch());
          }
        }
        case HISTORY, CHUNK, STOPPING, WITNESS, NEEDS_STATE, ENDED -> {
          long period = clock().now() / config.pauseNanos();
          answers[to] = period == periods[to] ? answers[to] + 1 : 1;
          periods[to] = period;
          if (answers[to] > AnswerLimits.BYTES / AnswerLimits.ANSWER_BYTES_MIN) {
            violation.accept(self() + " gives " + to + " too many answers");
          }
        }
        default -> {}
      }
      return message;
    }

    @Override
    public Memory memory(int number) {
      return new Watched(self(), process.memory(number));
    }

    @Override
    public Memory memory(int number, long incarnation) {
      return new Watched(self(), process.memory(number, incarnation));
    }
  }

  private final class Watched extends ForwardingMemory {
    private final int writer;

    Watched(int writer, Memory memory) {
      super(memory);
      this.writer = writer;
    }

    @Override
    public Memory at(long epoch) {
      return new Watched(writer, super.at(epoch));
    }

    @Override
    public void write(Region region, int register, Value value, Completion completion) {
      int place = register - config.firstRegister(writer);
      if (place < 0 || place >= OwnSlot.REGISTERS || lies.test(number())) {
        super.write(region, register, value, completion);
        return;
      }
      // Taken now: the acknowledgement to an earlier run may arrive after that to a later one.
      CertificateRecord before = marks.get(key());
      super.write(
          region,
          register,
          value,
          outcome -> {
            if (outcome == Outcome.ACK) {
              CertificateRecord now = CertificateRecord.decode(value, config.processes());
              marks.put(key(), now);
              if (before != null
                  && (before.head().isAbove(now.head()) || stable(before) > stable(now))) {
                violation.accept("the mark of " + writer + " goes back at memory " + number());
              }
            }
            completion.completed(outcome);
          });
    }

    private List<Long> key() {
      return List.of((long) writer, (long) number(), incarnation());
    }
  }

  private long stable(CertificateRecord mark) {
    Certificate proof = Certificate.decode(mark.stable(), Checkpoint.BYTES, config.processes());
    return proof == null ? 0 : Checkpoint.decode(proof.content()).index();
  }
}
