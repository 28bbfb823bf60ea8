package org.remora.verbs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.remora.memory.Outcome;
import org.remora.memory.Value;
import org.remora.memory.registers.Frame;
import org.remora.memory.remote.Authentication;
import org.remora.memory.remote.RemoteConnection.Persistence;
import org.remora.tests.HostFuzzing;
import org.remora.tests.support.Seeds;
import org.remora.verbs.access.WorkId;
import org.remora.verbs.channel.PeerAuthentication;
import org.remora.verbs.nic.Access;
import org.remora.verbs.nic.CompletionQueue;
import org.remora.verbs.nic.ConnectionEvent;
import org.remora.verbs.nic.Connections;
import org.remora.verbs.nic.ProtectionDomain;
import org.remora.verbs.nic.QueuePair;
import org.remora.verbs.nic.ReceiveRequest;
import org.remora.verbs.nic.RegisteredMemory;
import org.remora.verbs.nic.SendList;

/** A process whose memory 1 is a mock host in the test's thread. Runs on the played card. */
public class LyingCardHost {
  private static final int REGISTER_BYTES = Frame.HEADER_BYTES + HostFuzzing.REGION.registerBytes();

  private static final long NOTICE = WorkId.of(WorkId.STORED, 0, 0, 0);

  @Test
  void everyOperationEndsOnceAndWithinItsRegionWhateverTheHostAnswers() throws IOException {
    List<Outcome> outcomes = new ArrayList<>();
    InetSocketAddress anywhere = new InetSocketAddress(AttackScene.address(), 0);
    for (int run = Integer.getInteger("remora.test.runs", 80); run > 0; run--) {
      SplittableRandom random = new SplittableRandom(Seeds.SEED + run);
      try (Connections connections = Connections.open()) {
        long listening = connections.listen(anywhere, 8);
        var group =
            new VerbsNode.Group(List.of(anywhere), List.of(connections.localAddress(listening)));
        try (VerbsNode process =
            VerbsNode.of(1, group).authentication(PeerAuthentication.none()).start()) {
          HostFuzzing operations = new HostFuzzing(process, random.split());

          for (int served = 0; !operations.isDone(); served++) {
            assertThat(served).isLessThan(100);
            ConnectionEvent request =
                await("a connection")
                    .until(
                        connections::next,
                        event ->
                            operations.isDone()
                                || (event != null && Handshake.hello(event.privateData()) != null));
            if (!operations.isDone()) {
              try (Mock host = new Mock(connections, request.id(), random, served == 0)) {
                host.serve(operations, (1L + served) * 20_000_000);
              }
            }
          }
          outcomes.addAll(operations.outcomes());
        } finally {
          connections.destroy(listening, null);
        }
      }
    }
    assertThat(outcomes).contains(Outcome.ACK, Outcome.NAK, Outcome.UNKNOWN);
  }

  /** The host's end of one connection. */
  private static final class Mock implements AutoCloseable {
    private final Connections connections;
    private final long id;
    private final SplittableRandom random;
    private final boolean lies;
    private final ProtectionDomain domain;
    private final CompletionQueue queue;
    private final QueuePair control;
    private final QueuePair data;
    private final Mailbox mailbox;
    private final RegisteredMemory registers;
    private final ReceiveRequest notice = new ReceiveRequest(NOTICE, 0, 0, 0);
    private final SendList list = new SendList(1);
    private int registerBytes = REGISTER_BYTES;

    /** How many notices may be unanswered; 0 for a host that answers from RAM. */
    private final int window;

    private int notices;

    Mock(Connections connections, long id, SplittableRandom random, boolean lies)
        throws IOException {
      this.connections = connections;
      this.id = id;
      this.random = random;
      this.lies = lies;
      window = random.nextInt(3);
      domain = ProtectionDomain.of(connections.card(id));
      queue = CompletionQueue.of(connections.card(id), 64);
      control = QueuePair.create(domain, queue, Mailbox.SLOTS, Mailbox.SLOTS, 0);
      data = QueuePair.create(domain, queue, 16, 2, 0);
      mailbox = new Mailbox(domain, control, 1, 0, true);
      registers =
          RegisteredMemory.of(
              domain,
              RegisteredMemory.allocate(1 << 16),
              Access.LOCAL_WRITE | Access.REMOTE_READ | Access.REMOTE_WRITE);
      Frame.encode(
          Value.of(new byte[random.nextInt(3 * REGISTER_BYTES)]), registers.buffer().duplicate());
      if (liesOnceIn(2)) {
        registerBytes = HostFuzzing.extreme(random);
      }
      if (liesOnceIn(4)) {
        registers.buffer().duplicate().putInt(0, 1 << 30);
      }
      connections.prepare(id, control, Access.NONE);
      mailbox.postAll();
      connections.accept(id, control, new Handshake.Challenge(7, Authentication.nonce()).encode());
    }

    private boolean liesOnceIn(int times) {
      return lies && random.nextInt(times) == 0;
    }

    /** Answers until the operations or the connection have ended, or the time is over. */
    void serve(HostFuzzing operations, long nanos) throws IOException {
      long began = System.nanoTime();
      while (!operations.isDone() && System.nanoTime() - began < nanos) {
        int count = queue.poll();
        for (int i = 0; i < count; i++) {
          int slot = WorkId.index(queue.workRequest(i));
          if (queue.workRequest(i) == NOTICE) {
            if (queue.status(i) == CompletionQueue.SUCCESS && queue.isReceive(i)) {
              answerNotice();
            }
          } else if (queue.status(i) != CompletionQueue.SUCCESS) {
            return;
          } else if (WorkId.kind(queue.workRequest(i)) == WorkId.SENT) {
            mailbox.sent(slot);
          } else {
            byte[] answer = answer(mailbox.received(slot, queue.bytes(i)));
            mailbox.release(slot);
            for (byte[] sent : lies ? HostFuzzing.garble(answer, random) : List.of(answer)) {
              mailbox.send(ByteBuffer.wrap(sent));
            }
          }
        }
        Thread.onSpinWait();
      }
    }

    private void answerNotice() throws IOException {
      data.receive(notice);
      list.message(NOTICE, 0, 0, 0, true, false);
      list.attachToLast(liesOnceIn(5) ? HostFuzzing.extreme(random) : ++notices);
      data.send(list);
    }

    private byte[] answer(ByteBuffer in) throws IOException {
      ByteBuffer out = ByteBuffer.allocate(HostMessages.BYTES_MAX);
      byte kind = in.get();
      switch (kind) {
        case Handshake.PROVE -> Handshake.put(out, Handshake.PROVEN, Value.EMPTY);
        case HostMessages.OPEN -> {
          int pair = in.getInt();
          int sequence = in.getInt();
          data.restart(id, Access.REMOTE_ALL, pair, sequence, 1, Tuning.DEFAULT.path().timeout());
          out.put(HostMessages.OPENED).putInt(data.number()).putInt(1).putInt(sequence);
          Persistence storage =
              window == 0 ? Persistence.of(random.nextInt(2)) : Persistence.FORCED;
          out.putInt(1).put(storage.code).putLong(1).putLong(0).putInt(window);
          if (window > 0) {
            notices = 0;
            data.receive(notice);
            data.receive(notice);
          }
        }
        case HostMessages.DEFINE -> out.put(HostMessages.DEFINED).putInt(0).put(HostMessages.DONE);

        default -> {
          out.put(kind == HostMessages.WISH ? HostMessages.CHANGED : HostMessages.TELL)
              .putInt(in.getInt())
              .put((byte) (liesOnceIn(5) ? 0 : 1));
          int count = HostFuzzing.REGION.registers();
          int key = registers.remoteKey();
          int rights = Geometry.READ | Geometry.WRITE | (window == 0 ? 0 : Geometry.NOTICES);
          HostMessages.putGeometry(
              out,
              new Geometry(
                  0,
                  count,
                  liesOnceIn(20) ? HostFuzzing.extreme(random) : registerBytes,
                  liesOnceIn(20),
                  registers.address(),
                  key,
                  1,
                  liesOnceIn(4) ? random.nextInt(64) : rights,
                  0,
                  new Geometry.Fence(1, 0, count, key)));
        }
      }
      return Arrays.copyOf(out.array(), out.position());
    }

    @Override
    public void close() throws IOException {
      data.close();
      connections.destroy(id, control);
      mailbox.close();
      registers.close();
      queue.close();
      domain.close();
    }
  }
}
