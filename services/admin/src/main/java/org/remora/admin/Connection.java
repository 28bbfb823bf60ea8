package org.remora.admin;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelProgressiveFuture;
import io.netty.channel.ChannelProgressiveFutureListener;
import io.netty.channel.ChannelProgressivePromise;
import io.netty.channel.ChannelPromise;
import io.netty.channel.nio.AbstractNioChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.DecoderResultProvider;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.remora.admin.http.FailureText;
import org.remora.admin.machines.Ports;
import org.remora.memory.Value;
import org.remora.socket.ClientIdentity;

/**
 * One connection of an {@link HttpPort}. It serves one request at a time, and every state has a
 * deadline. Only the port's I/O thread uses it.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write or close ends the connection
final class Connection extends ChannelInboundHandlerAdapter {
  /** How long the rest of a refused request is read. Closing earlier can destroy the answer. */
  private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(2);

  /**
   * A transfer must average 2 KiB/s. At that rate a whole TLS record arrives within the timeout.
   */
  private static final long TRANSFER_NANOS_PER_BYTE = HttpPort.SECOND / 2048;

  /** A handler gets the time to pass a body on to the other members at 1 Mbit/s. */
  private static final long HANDLER_NANOS_PER_BYTE = HttpPort.SECOND / (128 * 1024);

  private static final Response NO_ROOM =
      Response.text(503, "too many large requests and answers are under way; try again");

  enum State {
    /** Between two requests. */
    IDLE,
    /** The TLS handshake or a request has begun, or the connection is new. */
    RECEIVING,
    /** The handler has the request. */
    WORKING,
    /** An answer is being written. */
    SENDING,
    /** Nothing more is answered. */
    CLOSING
  }

  /** A request, and its way through the route. */
  private static final class Exchange {
    long dispatchedAt;
    long timeoutNanos;
    final Request request;
    final Route route;
    final int bodyBytesMax;
    final boolean isHttp10;

    /** The parts of the body so far, if it has more than one. */
    @Nullable ByteBuf parts;

    Exchange(Request request, Route route, boolean isHttp10) {
      this.request = request;
      this.route = route;
      this.isHttp10 = isHttp10;
      bodyBytesMax = route.bodyBytesMax.getAsInt();
    }
  }

  private final HttpPort port;
  private final Channel channel;
  private final RequestDecoder decoder = new RequestDecoder(this::arrived);

  private State state = State.RECEIVING;
  private long since;
  private long deadline;

  /** The bytes of the present request or answer, which count against the port's limit. */
  private long held;

  private boolean isNew = true;
  private boolean shookHands;

  /** The client that the certificate names; null without one. */
  private @Nullable ClientIdentity certified;

  // Of the previous request. The check of a token costs more than a small request.
  private String lastToken = "";
  private @Nullable ClientIdentity lastClient;

  private boolean authenticated;
  private boolean keepAlive;
  private boolean isHead;
  private @Nullable Exchange exchange;
  private @Nullable StreamSender sender;

  // Of the latest request, for the header Allow.
  private String method = "";
  private List<String> methodsOfRoute = List.of();

  /** The address of the client's machine. */
  final Object host;

  Connection(HttpPort port, Channel channel) {
    host = channel.remoteAddress() instanceof InetSocketAddress at ? at.getAddress() : "";
    this.port = port;
    this.channel = channel;
    enter(State.RECEIVING, port.limits.requestNanos());
    channel.pipeline().addFirst(new WriteProgress());
    channel.pipeline().addLast(new HttpResponseEncoder(), decoder, this);
  }

  private void setState(State next) {
    port.working += (next == State.WORKING ? 1 : 0) - (state == State.WORKING ? 1 : 0);
    state = next;
  }

  private void enter(State next, long nanos) {
    setState(next);
    since = port.now();
    deadline = since + nanos;
  }

  /** Extends the deadline for bytes that were transferred, to at most one timeout from now. */
  private void credit(long bytes) {
    long nanos = Math.min(bytes * TRANSFER_NANOS_PER_BYTE, port.now() - since);
    since += nanos;
    deadline += nanos;
  }

  State state() {
    return state;
  }

  /** When the present state began, or its transfer last kept pace; by the port's clock. */
  long since() {
    return since;
  }

  long held() {
    return held;
  }

  /** Whether no request has begun yet. */
  boolean isNew() {
    return isNew;
  }

  /** Whether a TLS handshake has begun, and has not succeeded. */
  boolean isInHandshake() {
    return !shookHands && channel.pipeline().get(SslHandler.class) != null;
  }

  /** Whether the client has shown a certificate or the token. */
  boolean isAuthenticated() {
    return authenticated;
  }

  private void hold(long bytes) {
    port.held += bytes - held;
    held = bytes;
  }

  /** Ends the present state if its deadline has passed. */
  void expire(long now) {
    if (sender != null && !sender.waitsForClient()) {
      progressed(); // the time to produce the next part does not count against the client
    } else if (state == State.SENDING && now - deadline >= 0) {
      // Linux reports a socket as writable only when a third of its buffer is free, which may be
      // over a MiB. Only a write shows smaller progress.
      ((AbstractNioChannel) channel).unsafe().forceFlush();
    }
    if (now - deadline < 0) {
      return;
    }
    if (state == State.WORKING) {
      send(Response.text(503, HttpPort.NO_ANSWER_YET));
    } else if (state == State.RECEIVING && exchange != null) {
      refuse(Response.text(408, "the request has stalled, or arrives at less than 2 KiB/s"), false);
    } else {
      close();
    }
  }

  void close() {
    forget();
    // The first handler's close skips TLS, whose last message would wait for a stalled client.
    ChannelHandlerContext first = channel.pipeline().firstContext();
    if (first != null) {
      first.close();
    }
  }

  private void forget() {
    setState(State.CLOSING);
    exchange = null;
    decoder.pause();
    hold(0);
    port.connections.remove(this);
    port.budget.count(port.connections.size());
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    forget();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable why) {
    if (state != State.CLOSING && !(why instanceof IOException)) {
      port.warn("has closed a connection", channel, why);
    }
    close();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslHandshakeCompletionEvent handshake) {
      shookHands = handshake.isSuccess();
      certified = shookHands ? certifiedClient() : null;
      authenticated = certified != null;
      if (!shookHands) {
        handshakeFailed(handshake.cause());
      }
    } else if (event instanceof ChannelInputShutdownEvent) {
      if (isInHandshake()) {
        handshakeFailed(new ClosedChannelException());
      }
      // A client that has sent a whole request may still read the answer.
      keepAlive = false;
      if (state != State.WORKING && state != State.SENDING) {
        close();
      }
    }
  }

  private @Nullable ClientIdentity certifiedClient() {
    try {
      SslHandler tls = channel.pipeline().get(SslHandler.class);
      return tls != null
              && tls.engine().getSession().getPeerCertificates()[0] instanceof X509Certificate own
          ? ClientIdentity.of(own).orElse(null)
          : null;
    } catch (SSLPeerUnverifiedException none) {
      return null;
    }
  }

  private void handshakeFailed(Throwable why) {
    if (state != State.CLOSING) {
      port.warn("could not complete a TLS handshake", channel, why);
      setState(State.CLOSING); // the exception that follows has the same cause
    }
  }

  private void arrived(int bytes) {
    if (state == State.IDLE) {
      enter(State.RECEIVING, port.limits.requestNanos());
    }
    if (state == State.RECEIVING) {
      hold(held + bytes);
      // Blank lines and chunk extensions could prolong a request for ever. Twice the body leaves
      // room for the headers of chunks.
      long bodyBytesMax = exchange == null ? 0 : exchange.bodyBytesMax;
      if (held
          <= RequestDecoder.LINE_BYTES_MAX + RequestDecoder.HEADER_BYTES_MAX + 2 * bodyBytesMax) {
        credit(bytes);
      }
      if (!port.makeRoomForBytes(this)) {
        refuse(NO_ROOM, true);
      }
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    try {
      if (state == State.RECEIVING) {
        receive(message);
      }
    } catch (HttpException refusal) {
      boolean hasNoBody =
          message instanceof HttpRequest head
              && head.decoderResult().isSuccess()
              && !HttpUtil.isTransferEncodingChunked(head)
              && HttpUtil.getContentLength(head, 0L) == 0;
      refuse(failure(refusal), !hasNoBody);
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  private void receive(Object message) {
    // Netty also reports a request that is cut off in its headers in this way.
    if (message instanceof DecoderResultProvider part && part.decoderResult().isFailure()) {
      Throwable why = part.decoderResult().cause();
      throw new HttpException(
          why instanceof TooLongFrameException ? 431 : 400,
          "invalid HTTP request: " + why.getMessage());
    }
    if (message instanceof HttpRequest head) {
      begin(head);
    } else if (message instanceof HttpContent content) {
      append(Objects.requireNonNull(exchange), content);
    }
  }

  private void begin(HttpRequest head) {
    isNew = false;
    Request request = new Request(head, port.audit);
    isHead = request.isHead();
    keepAlive = HttpUtil.isKeepAlive(head);
    String token = head.headers().get(HttpHeaderNames.AUTHORIZATION, "");
    Route route;
    try {
      ClientIdentity proven =
          certified != null ? certified : token.equals(lastToken) ? lastClient : null;
      route = port.route(request, proven, channel.remoteAddress());
    } finally {
      authenticated |= request.client != null;
      lastToken = token;
      lastClient = request.client;
    }
    method = request.method();
    methodsOfRoute = route.methods;
    route.check(request);
    for (String coding : head.headers().getAll(HttpHeaderNames.TRANSFER_ENCODING)) {
      // Netty removes only the chunks. A handler would take the encoded bytes for the body.
      if (!coding.equalsIgnoreCase("chunked") && !coding.equalsIgnoreCase("identity")) {
        throw new HttpException(501, "Transfer-Encoding must be chunked, not " + coding);
      }
    }
    Exchange begun =
        new Exchange(request, route, head.protocolVersion().equals(HttpVersion.HTTP_1_0));
    checkSize(begun, HttpUtil.getContentLength(head, 0L));
    exchange = begun;
    if (HttpUtil.is100ContinueExpected(head)) {
      channel.writeAndFlush(
          new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
    }
  }

  private static void checkSize(Exchange of, long bytes) {
    if (bytes > of.bodyBytesMax) {
      throw new HttpException(
          413, of.route.bodyNoun + " may have at most " + of.bodyBytesMax + " bytes");
    }
  }

  private void append(Exchange to, HttpContent content) {
    boolean last = content instanceof LastHttpContent;
    ByteBuf body = content.content();
    if (to.parts != null || !last) {
      to.parts = (to.parts == null ? Unpooled.buffer() : to.parts).writeBytes(body);
      body = to.parts;
    }
    checkSize(to, body.readableBytes());
    // A handler sees only complete requests. So a request that is cut off changes nothing.
    if (last) {
      to.request.complete(Value.copyOf(body.nioBuffer(), 0, body.readableBytes()));
      to.parts = null;
      dispatch(to);
    }
  }

  private void dispatch(Exchange complete) {
    if (!port.mayWork(complete.route)) {
      throw new HttpException(503, "too many requests wait for their answers; try again");
    }
    complete.dispatchedAt = port.now();
    complete.timeoutNanos =
        complete.route.timeoutNanos > 0
            ? complete.route.timeoutNanos
            : port.handlers.nanos(port.now());
    keepAlive &= !decoder.sawLongLine();
    decoder.pause();
    enter(
        State.WORKING,
        complete.timeoutNanos + complete.request.body().length() * HANDLER_NANOS_PER_BYTE);
    CompletableFuture<Response> answer;
    try {
      answer = port.handle(complete.route, complete.request, channel.remoteAddress());
    } catch (HttpException refusal) {
      answer = CompletableFuture.failedFuture(refusal);
    } catch (RuntimeException bug) {
      port.warn("has failed in " + complete.route.pattern(), channel, bug);
      answer = CompletableFuture.completedFuture(Response.text(500, bug.toString()));
    }
    answer.whenComplete(
        (response, why) -> answered(complete, why == null ? response : failure(why)));
  }

  static Response failure(Throwable thrown) {
    Throwable why = FailureText.unwrapped(thrown);
    if (why instanceof HttpException refusal) {
      return Response.text(refusal.code(), String.valueOf(refusal.getMessage()));
    }
    return Response.text(
        503, why instanceof TimeoutException ? HttpPort.NO_ANSWER_YET : why.toString());
  }

  /**
   * Called on any thread. The answer is a task of its own even on the I/O thread, which may be
   * running the log's event loop now.
   */
  @SuppressWarnings("ReferenceEquality")
  private void answered(Exchange asked, Response response) {
    try {
      channel
          .eventLoop()
          .execute(() -> {
            if (asked.route.timeoutNanos == 0 && response.code() < 500) {
              // With slow disks, a fixed limit would fail every write that takes effect.
              long now = port.now();
              port.handlers.fit(Math.min(asked.timeoutNanos, now - asked.dispatchedAt), now);
            }
            if (exchange == asked) {
              send(response);
            } else {
              response.discard(); // too late
            }
          });
    } catch (RejectedExecutionException closed) {
      response.discard();
    }
  }

  private void send(Response response) {
    boolean isHttp10 = Objects.requireNonNull(exchange).isHttp10;
    exchange = null;
    enter(State.SENDING, port.limits.sendNanos());
    hold(response.body().length());
    Response.Stream stream = response.stream;
    if (stream == null || isHead) {
      response.discard();
      Response fitting = port.makeRoomForBytes(this) ? response : NO_ROOM;
      hold(fitting.body().length());
      channel.writeAndFlush(whole(fitting)).addListener(write -> sent(write.isSuccess()));
      return;
    }
    keepAlive &= !isHttp10; // it has no chunks, so the end of the connection ends the body
    DefaultHttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
    describe(response, head.headers());
    HttpUtil.setTransferEncodingChunked(head, !isHttp10);
    channel.writeAndFlush(head);
    sender = new StreamSender(channel, stream, this::progressed);
    sender
        .start()
        .whenCompleteAsync(
            (done, why) -> {
              if (why != null && channel.isActive()) {
                port.warn("could not complete an answer", channel, why);
              }
              sender = null;
              sent(why == null);
            },
            channel.eventLoop());
  }

  private void progressed() {
    if (state == State.SENDING) {
      enter(State.SENDING, port.limits.sendNanos());
    }
  }

  private DefaultFullHttpResponse whole(Response given) {
    Response response = port.refusesInJson ? given.withErrorInJson() : given;
    DefaultHttpResponse head =
        new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(response.code()));
    describe(response, head.headers());
    if (response.stream == null) {
      head.headers().addInt(HttpHeaderNames.CONTENT_LENGTH, response.body().length());
    }
    return new DefaultFullHttpResponse(
        head.protocolVersion(),
        head.status(),
        isHead ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(response.body().toBytes()),
        head.headers(),
        EmptyHttpHeaders.INSTANCE);
  }

  private void describe(Response response, HttpHeaders headers) {
    headers.add(HttpHeaderNames.DATE, port.date());
    headers.add(HttpHeaderNames.CONTENT_TYPE, response.type);
    String machines = port.machines.get();
    if (authenticated && !machines.isEmpty()) {
      headers.add(Ports.HEADER, machines);
    }
    if (response.location != null) {
      headers.add(HttpHeaderNames.LOCATION, response.location);
    }
    // Clients of HTTP/1.0 keep a connection only if the answer says so.
    headers.add(HttpHeaderNames.CONNECTION, keepAlive ? "keep-alive" : "close");
    if (response.code() == 401) {
      headers.add(HttpHeaderNames.WWW_AUTHENTICATE, "Bearer");
    } else if (response.code() == 405) {
      // A handler may refuse one of its route's methods for a certain path.
      headers.add(
          HttpHeaderNames.ALLOW,
          methodsOfRoute.stream()
              .filter(each -> !each.equals(method))
              .map(each -> each.equals("GET") ? "GET, HEAD" : each)
              .collect(Collectors.joining(", ")));
    }
  }

  private void sent(boolean completely) {
    if (!completely || state != State.SENDING) {
      close();
    } else if (!keepAlive) {
      enter(State.CLOSING, LINGER_NANOS);
      channel.close();
    } else {
      hold(0);
      isHead = false;
      enter(State.IDLE, port.limits.idleNanos());
      try {
        decoder.resume(channel.pipeline().context(decoder));
      } catch (Exception e) {
        channel.pipeline().fireExceptionCaught(e);
      }
    }
  }

  /**
   * Answers a request that no handler has seen, and ends the connection.
   *
   * @param moreMayCome whether the client may still be sending the request
   */
  private void refuse(Response refusal, boolean moreMayCome) {
    exchange = null;
    keepAlive = false;
    hold(0);
    enter(State.CLOSING, LINGER_NANOS);
    decoder.pause();
    channel
        .writeAndFlush(whole(refusal))
        .addListener(write -> {
          if (!moreMayCome) {
            channel.close();
          }
        });
    // Without the decoder, further bytes come to channelRead, which drops them.
    channel
        .eventLoop()
        .execute(() -> {
          if (channel.pipeline().context(decoder) != null) {
            channel.pipeline().remove(decoder);
            channel.config().setAutoRead(true);
          }
        });
  }

  /**
   * Credits the bytes of large writes as the socket takes them. It is below TLS, which reports no
   * progress.
   */
  private final class WriteProgress extends ChannelOutboundHandlerAdapter {
    @Override
    public void write(ChannelHandlerContext own, Object bytes, ChannelPromise promise) {
      if (((ByteBuf) bytes).readableBytes() <= HttpPort.SMALL_BYTES) {
        own.write(bytes, promise);
        return;
      }
      ChannelProgressivePromise watched = own.newProgressivePromise();
      watched.addListener(
          new ChannelProgressiveFutureListener() {
            private long credited;

            @Override
            public void operationProgressed(ChannelProgressiveFuture write, long done, long all) {
              if (state == State.SENDING) {
                credit(done - credited);
              }
              credited = done;
            }

            @Override
            public void operationComplete(ChannelProgressiveFuture write) {
              if (write.isSuccess()) {
                promise.trySuccess();
              } else {
                promise.tryFailure(write.cause());
              }
            }
          });
      own.write(bytes, watched);
    }
  }
}
