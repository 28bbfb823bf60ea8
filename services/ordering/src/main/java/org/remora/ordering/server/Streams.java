package org.remora.ordering.server;

import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.remora.memory.platform.PortBudget;

/**
 * Bounds the number of gRPC streams, and the bytes of the requests and blocks that they hold. A
 * request counts from its first byte until its answer, because gRPC collects up to 100 MB before
 * anybody can check who sent them. Thread-safe.
 *
 * <p>Above half of their limit, streams with unanswered requests stop reading. Above any limit, a
 * stream is ended. It is one of the host that has more than half, if there is such a host: a lying
 * orderer is authorised, and could otherwise keep all others out. Among the candidates, one that
 * has not yet sent an authorised request goes first, and then one that is slow with its bytes.
 *
 * <p>If authorised streams fill the limit, a few further ones may wait <em>on trial</em>. Once such
 * a stream is authorised, it replaces one of a host that has at least two more than its own host.
 */
final class Streams extends ServerStreamTracer.Factory {
  /** The account of the stream whose call is being started. */
  static final Context.Key<Account> ACCOUNT = Context.key("account");

  /**
   * The flow-control window: a client can send so much on a stream that is not being read. No
   * account shows these bytes, so the limit of streams bounds them.
   */
  static final int WINDOW_BYTES = 256 * 1024;

  private static final int STREAMS_MAX = 4096;

  /** A stream that holds no more than this is never ended for lack of memory. */
  private static final int SMALL_BYTES = 16 * 1024;

  /** A stream is slow if it holds bytes for so many ticks, and one more for each MiB. */
  private static final int SLOW_TICKS = 2;

  final Connections connections;

  private final int streamsMax;
  private final long bytesMax;
  private final long blockBytesMax;

  /** The oldest first. */
  private final Set<Account> open = new LinkedHashSet<>();

  /** The open streams beyond the limit, the oldest first. */
  private final Set<Account> onTrial = new LinkedHashSet<>();

  private long ticks;

  /** The evicted streams that gRPC has not released yet. */
  private final Set<Account> ending = new LinkedHashSet<>();

  private volatile long held;
  private long blockBytes;

  Streams(int streamsMax, long bytesMax, long blockBytesMax) {
    this.blockBytesMax = blockBytesMax;
    this.streamsMax = streamsMax;
    this.bytesMax = bytesMax;
    connections = new Connections(streamsMax, new PortBudget(Integer.MAX_VALUE));
  }

  /**
   * The limits for a heap of this size. The bytes are in direct memory, of which the JVM by default
   * allows as much as the heap. Windows get a half of it, blocks a quarter and requests an eighth.
   *
   * @param messageBytes the size of the largest request
   */
  static Streams forHeap(long heap, int messageBytes) {
    int streamsMax = (int) Math.min(STREAMS_MAX, heap / 2 / WINDOW_BYTES);
    return new Streams(streamsMax, Math.max(heap / 8, messageBytes), heap / 4);
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    return new Account();
  }

  boolean isTight() {
    return held > bytesMax / 2;
  }

  long held() {
    return held;
  }

  /** The open streams. */
  synchronized List<RequestStream> all() {
    return open.stream().map(each -> Objects.requireNonNull(each.stream)).toList();
  }

  /** Lets about a second pass. */
  synchronized void tick() {
    ticks++;
  }

  private long streamsOf(String host) {
    return open.stream().filter(each -> each.host.equals(host) && each.seats() > 0).count();
  }

  /**
   * Resets the evicted streams that are still there. A client that reads nothing keeps the last
   * status from leaving, and gRPC would keep that stream's bytes until then.
   */
  void resetEvicted() {
    List<Account> stuck;
    synchronized (this) {
      stuck = List.copyOf(ending);
      ending.clear();
    }
    // A server can make gRPC reset a stream only by a cancellation that looks like a deadline.
    stuck.forEach(each -> each.context.cancel(new TimeoutException("the stream was evicted")));
  }

  /** The share of one stream. */
  final class Account extends ServerStreamTracer {
    private volatile long bytes;
    private long block;
    private String host = "";

    /**
     * The ticks at which the last request was answered or began to grow, and the block was read.
     */
    private long requestTick;

    private long blockTick;
    private volatile boolean authorised;
    private volatile Context.CancellableContext context = Context.ROOT.withCancellation();
    private @Nullable RequestStream stream;
    private Runnable releaseConnection = () -> {};

    @Override
    public Context filterContext(Context outer) {
      context = outer.withValue(ACCOUNT, this).withCancellation();
      return context;
    }

    /** Begins to count the stream. */
    void open(RequestStream opened) {
      synchronized (Streams.this) {
        stream = opened;
        if (opened.call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)
            instanceof InetSocketAddress client) {
          host = client.getHostString();
        }
        open.add(this);
        if (open.size() - onTrial.size() > streamsMax || connections.isFull()) {
          Account victim = victim(Account::seats, streamsMax);
          if (!victim.equals(this) || displaced().isEmpty()) {
            victim.evict(tooMany());
          } else if (onTrial.add(this) && onTrial.size() > PortBudget.SPARE) {
            PortBudget.greediest(onTrial, each -> each.host, each -> 1)
                .orElseThrow()
                .evict(tooMany());
          }
        }
      }
    }

    private long seats() {
      return onTrial.contains(this) ? 0 : 1;
    }

    private String tooMany() {
      return connections.isFull()
          ? "this orderer has reached its limit of open files"
          : "this orderer has reached its limit of " + streamsMax + " streams";
    }

    /** The stream that must give way to this one, which counts for its host. */
    private Optional<Account> displaced() {
      return PortBudget.greediest(open, each -> each.host, Account::seats)
          .filter(other -> streamsOf(other.host) > streamsOf(host));
    }

    /** The stream has sent a request whose signature satisfies a policy of a channel. */
    void authorise() {
      if (authorised) {
        return;
      }
      synchronized (Streams.this) {
        authorised = true;
        if (onTrial.remove(this)
            && (open.size() - onTrial.size() > streamsMax || connections.isFull())) {
          displaced().orElse(this).evict(tooMany());
        }
        if (open.contains(this)) {
          releaseConnection = connections.hold(Objects.requireNonNull(stream).call.getAttributes());
        }
      }
    }

    long bytes() {
      return bytes;
    }

    @Override
    public void inboundWireSize(long arrived) {
      synchronized (Streams.this) {
        requestTick = bytes > SMALL_BYTES ? requestTick : ticks;
        add(arrived);
        while (held > bytesMax && bytes > SMALL_BYTES && held > bytes) {
          victim(each -> each.bytes > SMALL_BYTES ? each.bytes : 0, bytesMax)
              .evict("this orderer holds too many large requests; send it again");
        }
      }
    }

    /**
     * Counts the block that is to be sent, in place of the previous one.
     *
     * @param size 0 when all blocks have left
     * @return whether the stream goes on
     */
    boolean holdBlock(long size) {
      synchronized (Streams.this) {
        long counted = size > SMALL_BYTES && open.contains(this) ? size : 0;
        blockBytes += counted - block;
        block = counted;
        blockTick = ticks;
        while (blockBytes > blockBytesMax && block > 0 && blockBytes > block) {
          victim(each -> each.block, blockBytesMax)
              .evict("this orderer holds too many blocks for slow readers; ask again");
        }
        return open.contains(this);
      }
    }

    /** The stream to end, when this one has taken the sum of the shares above a limit. */
    private Account victim(ToLongFunction<Account> share, long limit) {
      List<Account> holders = open.stream().filter(each -> share.applyAsLong(each) > 0).toList();
      Map<String, Long> byHost = new HashMap<>();
      holders.forEach(each -> byHost.merge(each.host, share.applyAsLong(each), Long::sum));
      byHost.values().removeIf(sum -> sum <= limit / 2);
      List<Account> candidates =
          holders.stream()
              .filter(each -> byHost.isEmpty() || byHost.containsKey(each.host))
              .toList();
      return candidates.stream()
          .filter(each -> !each.authorised)
          .findFirst()
          .or(() -> candidates.stream().filter(Account::isSlow).findFirst())
          .orElse(candidates.contains(this) ? this : candidates.get(0));
    }

    private boolean isSlow() {
      return (block > 0 && ticks - blockTick > SLOW_TICKS + (block >> 20))
          || (bytes > SMALL_BYTES && ticks - requestTick > SLOW_TICKS + (bytes >> 20));
    }

    /** A request of this size is answered. */
    void release(long answered) {
      synchronized (Streams.this) {
        requestTick = ticks;
        add(-answered);
      }
    }

    private void add(long more) {
      synchronized (Streams.this) {
        if (open.contains(this)) {
          bytes += more;
          held += more;
        }
      }
    }

    private void evict(String why) {
      Status status = Status.RESOURCE_EXHAUSTED.withDescription(why);
      streamClosed(status);
      ending.add(this);
      Objects.requireNonNull(stream).abort(status);
    }

    @Override
    public void streamClosed(Status status) {
      synchronized (Streams.this) {
        add(-bytes);
        holdBlock(0);
        if (open.remove(this)) {
          releaseConnection.run();
        }
        onTrial.remove(this);
        ending.remove(this);
      }
    }
  }
}
