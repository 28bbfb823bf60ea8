package org.remora.tests.fabric;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.TlsServerCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.hyperledger.fabric.protos.common.Envelope;
import org.hyperledger.fabric.protos.common.Status;
import org.hyperledger.fabric.protos.orderer.AtomicBroadcastGrpc;
import org.hyperledger.fabric.protos.orderer.BroadcastResponse;
import org.hyperledger.fabric.protos.orderer.DeliverResponse;
import org.remora.checking.adversary.Liar;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Starts;
import org.remora.log.Log;
import org.remora.memory.Value;
import org.remora.ordering.Orderer;
import org.remora.ordering.chain.Commands;
import org.remora.store.machine.KeyValueStore;

/**
 * An orderer that lies, in place of a correct one. It hosts its memory, which does not lie, and
 * runs until its standard input ends. Arguments: MODE DIRECTORY CHANNEL NUMBER PORT,PORT,..
 *
 * <p>In both modes it answers 200 to each envelope and drops it. In mode {@code censors} it orders
 * nothing of others while it leads, and never answers Deliver. In mode {@code forges} it appends
 * {@link Forgeries}, early cuts and false times to the log, and answers Deliver with false blocks
 * and signatures. The channel must be the group's first.
 */
@SuppressWarnings("AddressSelection") // the certificates name 127.0.0.1
public final class LyingOrderer extends AtomicBroadcastGrpc.AtomicBroadcastImplBase {
  static final String READY = "the liar listens";

  /** The start of the line that it prints after each round of forgeries has been applied. */
  static final String ROUND = "forged round ";

  private static final long SERIAL = 1;
  private static final long YEARS_AHEAD_MILLIS = 100L * 365 * 24 * 3600 * 1000;

  private final Network network;
  private final int self;
  private final Forgeries forgeries;
  private final AtomicLong variants = new AtomicLong();
  private long run;

  /** The connection to the correct orderer in this process; null in mode {@code censors}. */
  private Client truth;

  private LyingOrderer(Network network, int self) throws Exception {
    this.network = network;
    this.self = self;
    forgeries =
        new Forgeries(
            network, self, Identity.read(Network.ORDERER_MSP, network.folder(self).resolve("msp")));
  }

  public static void main(String[] arguments) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, e) -> {
      e.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    Path directory = Path.of(arguments[1]);
    List<Integer> ports = Arrays.stream(arguments[4].split(",", -1)).map(Integer::valueOf).toList();
    LyingOrderer liar =
        new LyingOrderer(
            Network.read(directory, arguments[2], ports), Integer.parseInt(arguments[3]));
    GroupFile group = GroupFile.read(directory.resolve("group.yaml"), null);
    switch (arguments[0]) {
      case "censors" -> liar.censor(group);
      case "forges" -> liar.forge(group);
      default -> throw new IllegalArgumentException("no such mode: " + arguments[0]);
    }
    System.out.println(READY);
    System.in.transferTo(OutputStream.nullOutputStream());
    Runtime.getRuntime().halt(0);
  }

  private void censor(GroupFile group) throws IOException {
    group.startMemory(self);
    var byzantine = group.byzantine();
    var _ =
        Liar.CENSORS.start(
            byzantine.log(),
            Starts.process(group, self, byzantine.ofReplica(self), false),
            KeyValueStore::forClientsOnly);
    listen();
  }

  private void forge(GroupFile group) throws IOException {
    Orderer orderer =
        Orderer.start(
            group.member(self).withMemory(true),
            network.settings(self, network.directory().resolve("liar-" + self), 0));
    truth = new Client(orderer.address().getPort(), network.tlsAuthority());
    listen();
    start(() -> {
      Log log = orderer.member().log();
      ByteString genuine = forgeries.genuine();
      for (int round = 1; ; round++) {
        appendForgeries(log, genuine, round);
        System.out.println(ROUND + round);
        Thread.sleep(200);
      }
    });
  }

  private void listen() throws IOException {
    Path tls = network.folder(self).resolve("tls");
    NettyServerBuilder.forAddress(
            new InetSocketAddress("127.0.0.1", network.ports().get(self - 1)),
            TlsServerCredentials.create(
                tls.resolve("server.crt").toFile(), tls.resolve("server.key").toFile()))
        .addService(this)
        .build()
        .start();
  }

  private void appendForgeries(Log log, ByteString genuine, int round) throws Exception {
    // It names another sender, wants early cuts, and has a clock by which all certificates expired.
    Commands.Stamp stamp =
        new Commands.Stamp(round % 3 + 1, System.currentTimeMillis() + YEARS_AHEAD_MILLIS, true);
    List<CompletableFuture<Value>> results = new ArrayList<>();
    Consumer<ByteString> append =
        item ->
            results.add(
                log.append(
                    Commands.frames(
                        stamp, ++run, 0, false, List.of(new Commands.Frame(item, false)))));
    // From the second round on, this is a replay.
    append.accept(Commands.order(SERIAL, 0, false, genuine));
    for (ByteString envelope : forgeries.envelopes()) {
      append.accept(Commands.order(SERIAL, round % 8, false, envelope));
    }
    for (int sequence = 0; sequence < 6; sequence++) {
      append.accept(Commands.order(SERIAL, sequence, true, forgeries.config(sequence + 1)));
    }
    append.accept(Commands.order(SERIAL, 0, false, forgeries.config(1)));
    append.accept(Forgeries.FORGED);
    List<Commands.Cut> cuts =
        LongStream.range(0, 2000).mapToObj(block -> new Commands.Cut(SERIAL, block)).toList();
    results.add(log.append(Commands.cuts(stamp, cuts)));
    for (var result : results) {
      result.get();
    }
    try {
      log.append(Value.of("no command")).get();
    } catch (ExecutionException refused) {
      return;
    }
    throw new AssertionError("the state machine has accepted bytes that are no command");
  }

  @Override
  public StreamObserver<Envelope> broadcast(StreamObserver<BroadcastResponse> answers) {
    return requests(
        dropped -> answers.onNext(BroadcastResponse.newBuilder().setStatus(Status.SUCCESS).build()),
        answers::onCompleted);
  }

  @Override
  public StreamObserver<Envelope> deliver(StreamObserver<DeliverResponse> answers) {
    // Without a handler, gRPC throws from onNext after the client has left.
    ((ServerCallStreamObserver<DeliverResponse>) answers).setOnCancelHandler(() -> {});
    Context context = Context.current();
    return requests(
        seek -> {
          if (truth != null) {
            Thread relay = start(() -> relayFalsified(seek, answers));
            context.addListener(cancelled -> relay.interrupt(), Runnable::run);
          }
        },
        () -> {});
  }

  private void relayFalsified(Envelope seek, StreamObserver<DeliverResponse> answers)
      throws IOException {
    try (var call = truth.follow(seek)) {
      for (var next = call.nextWithoutTimeout();
          next.isPresent();
          next = call.nextWithoutTimeout()) {
        DeliverResponse.Builder answer = next.get().toBuilder();
        if (answer.getBlock().getHeader().getNumber() > 0) {
          answer.setBlock(forgeries.block(answer.getBlock(), variants.getAndIncrement()));
        }
        answers.onNext(answer.build());
      }
      answers.onCompleted();
    } catch (InterruptedException clientHasLeft) {
      Thread.currentThread().interrupt();
    }
  }

  private static StreamObserver<Envelope> requests(Consumer<Envelope> each, Runnable end) {
    return new StreamObserver<>() {
      @Override
      public void onNext(Envelope envelope) {
        each.accept(envelope);
      }

      @Override
      public void onError(Throwable clientHasLeft) {}

      @Override
      public void onCompleted() {
        end.run();
      }
    };
  }

  private static Thread start(Report.Check task) {
    Thread thread =
        new Thread(() -> {
          try {
            task.run();
          } catch (Exception e) {
            throw new IllegalStateException(e);
          }
        });
    thread.start();
    return thread;
  }
}
