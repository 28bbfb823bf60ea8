package org.remora.admin;

import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpVersion;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Authenticator;
import java.net.CookieHandler;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.SubmissionPublisher;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import org.remora.admin.machines.Ports;
import org.remora.memory.Value;
import org.remora.memory.platform.Calls;
import org.remora.memory.platform.Calls.Message;
import org.remora.memory.platform.Platform;

/**
 * HTTP between simulated machines. Whole requests reach the real routes, without Netty and TLS. The
 * routes that need threads of their own answer 501.
 */
final class SimulatedHttp extends HttpClient {
  private static final Set<String> WITH_THREADS = Set.of("/backup", "/restore", "/metrics");

  private final Platform platform = Platform.current();
  private final Calls calls;

  SimulatedHttp(Calls calls) {
    this.calls = calls;
  }

  private record Sent(HttpRequest head, Value body) {}

  private record Head(int statusCode, HttpHeaders headers, Version version, Value body)
      implements HttpResponse.ResponseInfo {}

  /** The server's side. */
  static CompletableFuture<Message> serve(HttpPort port, Message message) {
    Sent sent = (Sent) message.content();
    var head =
        new DefaultHttpRequest(
            HttpVersion.HTTP_1_1, HttpMethod.valueOf(sent.head.method()), "" + sent.head.uri());
    sent.head.headers().map().forEach((name, values) -> head.headers().add(name, values));
    Request request = new Request(head, port.audit);
    request.complete(sent.body);
    CompletableFuture<Response> answer;
    try {
      Route route = port.route(request, null, "a simulated machine");
      route.check(request);
      if (WITH_THREADS.contains(route.path)) {
        throw new HttpException(501, route.path + " does not run under a seed");
      }
      answer =
          Platform.current()
              .orTimeout(
                  port.handle(route, request, "a simulated machine").copy(),
                  route.timeoutNanos > 0 ? route.timeoutNanos : port.handlers.nanos(port.now()));
    } catch (HttpException refusal) {
      answer = CompletableFuture.failedFuture(refusal);
    }
    return answer
        .exceptionally(Connection::failure)
        .thenApply(response -> {
          Map<String, List<String>> machines = Map.of(Ports.HEADER, List.of(port.machines.get()));
          HttpHeaders headers = HttpHeaders.of(machines, (name, value) -> !value.isEmpty());
          return new Message(
              new Head(response.code(), headers, Version.HTTP_1_1, response.body()),
              response.body().length());
        });
  }

  @Override
  public <T> CompletableFuture<HttpResponse<T>> sendAsync(
      HttpRequest request, BodyHandler<T> handler) {
    Value body = bodyOf(request);
    URI uri = request.uri();
    CompletableFuture<Message> answer =
        calls.call(
            InetSocketAddress.createUnresolved(uri.getHost(), uri.getPort()),
            new Message(new Sent(request, body), body.length()));
    Message late = new Message("late", 0);
    var unusedTimer =
        request.timeout().map(time -> platform.completeOnTimeout(answer, late, time.toNanos()));
    CompletableFuture<HttpResponse<T>> result =
        answer.thenCompose(message ->
            message.content() instanceof Head head
                ? receive(head, handler.apply(head))
                    .thenApply(content -> new Answer<>(request, head, content))
                : CompletableFuture.failedFuture(new HttpTimeoutException("request timed out")));
    var _ = result.whenComplete((whole, why) -> answer.cancel(false));
    return result;
  }

  /** Our publishers have their bytes at hand, so this does not wait. */
  private static Value bodyOf(HttpRequest request) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    BodySubscriber<Void> sink =
        BodySubscribers.ofByteArrayConsumer(part -> part.ifPresent(bytes::writeBytes));
    request.bodyPublisher().ifPresent(body -> body.subscribe(new InLists(sink)));
    return Value.of(bytes.toByteArray());
  }

  private record InLists(BodySubscriber<Void> sink) implements Flow.Subscriber<ByteBuffer> {
    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      sink.onSubscribe(subscription);
    }

    @Override
    public void onNext(ByteBuffer part) {
      sink.onNext(List.of(part));
    }

    @Override
    public void onError(Throwable why) {
      sink.onError(why);
    }

    @Override
    public void onComplete() {
      sink.onComplete();
    }
  }

  private static <T> CompletableFuture<T> receive(Head head, BodySubscriber<T> subscriber) {
    try (var link = new SubmissionPublisher<List<ByteBuffer>>(Runnable::run, 1)) {
      link.subscribe(subscriber);
      link.submit(List.of(ByteBuffer.wrap(head.body.toBytes())));
    }
    return subscriber.getBody().toCompletableFuture();
  }

  private record Answer<T>(HttpRequest request, Head head, T body) implements HttpResponse<T> {
    @Override
    public int statusCode() {
      return head.statusCode;
    }

    @Override
    public Optional<HttpResponse<T>> previousResponse() {
      return Optional.empty();
    }

    @Override
    public HttpHeaders headers() {
      return head.headers;
    }

    @Override
    public Optional<SSLSession> sslSession() {
      return Optional.empty();
    }

    @Override
    public URI uri() {
      return request.uri();
    }

    @Override
    public Version version() {
      return head.version;
    }
  }

  @Override
  public <T> CompletableFuture<HttpResponse<T>> sendAsync(
      HttpRequest request, BodyHandler<T> handler, HttpResponse.PushPromiseHandler<T> pushes) {
    return sendAsync(request, handler);
  }

  @Override
  public <T> HttpResponse<T> send(HttpRequest request, BodyHandler<T> handler)
      throws IOException, InterruptedException {
    try {
      return platform.get(sendAsync(request, handler));
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException cause ? cause : new IOException(e);
    }
  }

  @Override
  public Optional<CookieHandler> cookieHandler() {
    return Optional.empty();
  }

  @Override
  public Optional<Duration> connectTimeout() {
    return Optional.empty();
  }

  @Override
  public Redirect followRedirects() {
    return Redirect.NEVER;
  }

  @Override
  public Optional<ProxySelector> proxy() {
    return Optional.empty();
  }

  @Override
  public SSLContext sslContext() {
    throw new UnsupportedOperationException("the simulator has no TLS");
  }

  @Override
  public SSLParameters sslParameters() {
    return new SSLParameters();
  }

  @Override
  public Optional<Authenticator> authenticator() {
    return Optional.empty();
  }

  @Override
  public Version version() {
    return Version.HTTP_1_1;
  }

  @Override
  public Optional<Executor> executor() {
    return Optional.empty();
  }
}
