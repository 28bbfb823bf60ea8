package org.remora.coordination.server;

import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.state.Answer;
import org.remora.coordination.state.Command;
import org.remora.coordination.state.ConfigVersion;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.state.ReplicatedState.Reconfig;
import org.remora.coordination.tree.AccessRules;
import org.remora.coordination.tree.Node;
import org.remora.coordination.tree.Paths;
import org.remora.coordination.tree.Tree;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.FrameReader;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.coordination.wire.Refusal;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.Configuration.Change;
import org.remora.crash.log.internal.Reconfigurable;
import org.remora.log.Log;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the members of the group at the request of ZooKeeper clients. In Remora, ZooKeeper's
 * participant (voting server) number N consists of replica N and memory N. An observer is a replica
 * without a memory: it serves clients, but does not count towards a majority. The addresses come
 * from the group's configuration file, so only a server in that file can join. If a client adds an
 * observer that is not in the file, that observer is merely listed in the {@link ConfigNode}, like
 * a ZooKeeper observer that has not been started yet. Used on the event loop.
 *
 * <p>A request takes several log entries, because the log changes one member at a time. {@link
 * Command.BeginReconfig} stores the request in the replicated state, which admits one request at a
 * time. The server to which the client is connected then makes the changes, and {@link
 * Command.EndReconfig} writes the resulting members to the {@code ConfigNode}. If that server
 * fails, the leader continues from the stored request. If the server was only suspected of having
 * failed, it and the leader may work on the request concurrently. Each change carries the
 * membership that its proposer last saw. If the membership has changed since then, the log ignores
 * the change. So a late change cannot undo a later request.
 */
final class Reconfiguration {
  /** {@code server.5=HOST:PORT:PORT[:ROLE][;[HOST:]PORT]}. */
  private static final Pattern SERVER =
      Pattern.compile(
          "server\\.([0-9]{1,9})=[!-~&&[^=;]]+:[0-9]+:[0-9]+(:[a-z]+)?(;[!-~&&[^=;]]+)?");

  /** The last line of the {@link ConfigNode}. ZooKeeper ignores it in a list of all members. */
  private static final Pattern VERSION = Pattern.compile("[,\n]version=[0-9a-f]+\\z");

  private static final Logger LOG = LoggerFactory.getLogger(Server.LOGGER);

  private static final Pattern NUMBER = Pattern.compile("[0-9]{1,9}");

  private final Log log;
  private List<InetSocketAddress> servers = List.of();
  private final ServerSettings settings;
  private final ReplicatedState state;
  private final Batches batches;

  /** The request that was in progress in the last round, and for how many rounds before it. */
  private @Nullable Reconfig watched;

  private int rounds;

  /** The number of requests that this server is making changes for. */
  private int changing;

  Reconfiguration(Log log, ServerSettings settings, ReplicatedState state, Batches batches) {
    this.log = log;
    this.settings = settings;
    this.state = state;
    this.batches = batches;
    use(settings.servers());
  }

  /** Replaces the addresses of the servers. */
  void use(List<InetSocketAddress> newest) {
    servers = log.feature(Reconfigurable.class).isPresent() ? newest : List.of();
  }

  /** Only to be called if there are {@link #servers}. */
  private Reconfigurable membership() {
    return log.feature(Reconfigurable.class).orElseThrow();
  }

  private Node node() {
    return Tree.get(state.root(), Paths.CONFIG);
  }

  /** Called in each round of the {@link SessionTracker} in which the log answers. */
  void round(boolean leads) {
    if (!servers.isEmpty()) {
      var _ = membership().members().thenAccept(members -> round(members, leads));
    }
  }

  private void round(Configuration members, boolean leads) {
    Reconfig pending = state.reconfig();
    rounds = pending != null && pending.equals(watched) ? rounds + 1 : 0;
    watched = pending;
    if (pending == null) {
      publish(members, leads);
    } else if (isLeftOver(pending, members)) {
      var _ = end(pending, members);
    } else if (leads && changing == 0 && rounds >= SessionTracker.ROUNDS_PER_TICK) {
      rounds = 0;
      LOG.warn(
          "another server began a reconfig request but did not complete it within one tick"
              + " (--tick-millis); this leader now tries to complete it");
      var _ =
          complete(pending, members)
              .whenComplete((reply, failure) -> {
                if (failure != null) {
                  LOG.warn(
                      "this leader failed to complete a reconfig request that another server"
                          + " had begun: {}",
                      failure.toString());
                }
              });
    }
  }

  /**
   * Updates the {@link ConfigNode} if it does not list these members. Not to be called during a
   * request: the update could overwrite the observers that the request lists.
   *
   * @param leads whether this server leads. Only then does it correct addresses: servers with
   *     different group files would otherwise overwrite each other without end
   */
  private void publish(Configuration members, boolean leads) {
    Value listed = node().data();
    Value data = ConfigNode.of(members, settings, servers, unknownObservers(), version(members));
    if (members.index() > ConfigVersion.of(listed) || (leads && !data.equals(listed))) {
      batches.add(new Command.Members(data), answer -> {});
      batches.flush();
    }
  }

  private long version(Configuration members) {
    return Math.max(members.index(), ConfigVersion.of(node().data()));
  }

  private SortedMap<Integer, String> unknownObservers() {
    return ConfigNode.unknownObservers(node().data(), servers.size());
  }

  /**
   * The change that a client asks for.
   *
   * @param joining by number, the lines of the servers to add, or of all future members
   * @param leaving numbers of the servers to remove
   * @param members whether {@code joining} names all future members
   */
  private record Target(
      SortedMap<Integer, String> joining, NavigableSet<Integer> leaving, boolean members) {
    /** Parses a request, without the version at its end. */
    static Target of(Value record) {
      ValueReader reader = new ValueReader(record);
      String joining = Records.takeText(reader);
      String leaving = Records.takeText(reader);
      String members = Records.takeText(reader);
      return members == null
          ? new Target(lines(joining), numbers(leaving), false)
          : new Target(lines(VERSION.matcher(members).replaceFirst("")), new TreeSet<>(), true);
    }

    /** Whether a server stays as it is. */
    boolean keeps(int server) {
      return !members && !leaving.contains(server) && !joining.containsKey(server);
    }

    boolean addsParticipant(int server) {
      String line = joining.get(server);
      return line != null && !ConfigNode.isObserver(line);
    }

    /** Whether a server is a replica afterwards. */
    boolean hasReplica(int server, Configuration now) {
      return joining.containsKey(server) || (keeps(server) && now.replicas().contains(server));
    }

    /** Whether the memory of a server is a member afterwards. */
    boolean hasMemory(int server, Configuration now) {
      return addsParticipant(server)
          || (keeps(server) && now.replicas().contains(server) && now.memories().contains(server));
    }
  }

  /**
   * Executes a request.
   *
   * @return completes on the event loop: with the reply, or with a {@link Refusal}
   */
  CompletableFuture<Value> perform(Value record, List<Identity> identities) {
    if (!settings.isReconfigurable() || servers.isEmpty()) {
      return CompletableFuture.failedFuture(new Refusal(Errors.RECONFIG_DISABLED));
    }
    return membership().members().thenCompose(now -> perform(record, identities, now));
  }

  private CompletableFuture<Value> perform(
      Value record, List<Identity> identities, Configuration now) {
    Reconfig pending = state.reconfig();
    if (pending != null) {
      if (!isLeftOver(pending, now)) {
        throw new Refusal(Errors.RECONFIG_IN_PROGRESS);
      }
      // Its client may have the reply already, from a server that has removed itself.
      return end(pending, now).thenCompose(ended -> perform(record, identities));
    }
    long expected = expectedVersion(record);
    if (expected != -1 && expected != version(now)) {
      throw new Refusal(Errors.BAD_VERSION);
    }
    Target target = Target.of(record);
    AccessRules.require(node().access(), Access.WRITE, identities);
    check(now, target);
    return append(new Command.BeginReconfig(log.process(), version(now), record))
        .thenCompose(answer ->
            switch (answer.error()) {
              case Errors.OK -> begun(target);
              // The members have changed since the checks above, so repeat those.
              case Errors.BAD_VERSION -> perform(record, identities);
              default -> throw new Refusal(answer.error());
            });
  }

  private static long expectedVersion(Value record) {
    ValueReader reader = new ValueReader(record);
    for (int list = 0; list < 3; list++) {
      Records.takeText(reader);
    }
    return reader.takeLong();
  }

  /** Completes right after the command is applied; never if its batch is lost. */
  private CompletableFuture<Answer> append(Command command) {
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    batches.add(command, answer::complete);
    batches.flush();
    return answer;
  }

  /** Continues with the request that the state has just accepted. */
  private CompletableFuture<Value> begun(Target target) {
    Reconfig request = Objects.requireNonNull(state.reconfig());
    for (int server : target.joining.tailMap(servers.size() + 1).keySet()) {
      LOG.warn(
          "observer {} is listed in /zookeeper/config, but cannot run, because it is"
              + " not in the group file. Add it to that file, and repeat the reconfig",
          server);
    }
    return membership().members().thenCompose(now -> complete(request, now));
  }

  /** The error code for a failure of {@link #perform}. */
  static int error(Throwable failure) {
    Throwable cause = failure;
    while (cause instanceof CompletionException && cause.getCause() != null) {
      cause = cause.getCause();
    }
    if (cause instanceof Refusal refusal) {
      return refusal.code();
    }
    if (cause instanceof MalformedValueException) {
      return Errors.MARSHALLING;
    }
    LOG.warn("a client's request to change the members failed: {}", cause.toString());
    return Errors.NO_QUORUM;
  }

  private static SortedMap<Integer, String> lines(@Nullable String text) {
    SortedMap<Integer, String> lines = new TreeMap<>();
    for (String server : text == null ? new String[0] : text.split("[,\n]", -1)) {
      Matcher matcher = SERVER.matcher(server.strip());
      if (!matcher.matches()) {
        throw new Refusal(Errors.BAD_ARGUMENTS);
      }
      lines.put(Integer.parseInt(matcher.group(1)), matcher.group());
    }
    return lines;
  }

  private static NavigableSet<Integer> numbers(@Nullable String text) {
    TreeSet<Integer> numbers = new TreeSet<>();
    for (String number : text == null ? new String[0] : text.split(",", -1)) {
      if (!NUMBER.matcher(number.strip()).matches()) {
        throw new Refusal(Errors.BAD_ARGUMENTS);
      }
      numbers.add(Integer.parseInt(number.strip()));
    }
    return numbers;
  }

  /** Refuses a request that cannot be fulfilled. */
  private void check(Configuration now, Target target) {
    for (int server : target.joining.keySet()) {
      if (server < 1 || (server > servers.size() && target.addsParticipant(server))) {
        throw new Refusal(Errors.BAD_ARGUMENTS);
      }
    }
    // A request whose result does not fit into a batch could never end.
    if (IntStream.rangeClosed(1, servers.size()).noneMatch(server -> target.hasMemory(server, now))
        || listing(now, target).length() > FrameReader.BYTES_MAX) {
      throw new Refusal(Errors.BAD_ARGUMENTS);
    }
  }

  /**
   * Plans the remaining changes, additions first: so no intermediate group is smaller than both the
   * old and the new one.
   */
  private Queue<Change> steps(Configuration now, Target target) {
    Queue<Change> steps = new ArrayDeque<>();
    for (int server = 1; server <= servers.size(); server++) {
      if (target.hasMemory(server, now) && !now.memories().contains(server)) {
        steps.add(new Change(Change.Kind.ADD_MEMORY, server));
      }
      if (target.hasReplica(server, now) && !now.replicas().contains(server)) {
        steps.add(new Change(Change.Kind.ADD_REPLICA, server));
      }
    }
    for (int server = 1; server <= servers.size(); server++) {
      if (!target.hasMemory(server, now) && now.memories().contains(server)) {
        steps.add(new Change(Change.Kind.REMOVE_MEMORY, server));
      }
    }
    int self = log.process();
    for (int server = 1; server <= servers.size(); server++) {
      if (!target.hasReplica(server, now) && now.replicas().contains(server) && server != self) {
        steps.add(new Change(Change.Kind.REMOVE_REPLICA, server));
      }
    }
    if (!target.hasReplica(self, now) && now.replicas().contains(self)) {
      // Last, because this server cannot continue after that.
      steps.add(new Change(Change.Kind.REMOVE_REPLICA, self));
    }
    return steps;
  }

  private boolean isComplete(Reconfig request, Configuration now) {
    return steps(now, Target.of(request.record())).isEmpty();
  }

  /** Whether this server should end a request because the client's server has removed itself. */
  private boolean isLeftOver(Reconfig request, Configuration now) {
    return !now.replicas().contains(request.server())
        && now.replicas().contains(log.process())
        && isComplete(request, now);
  }

  /** Makes the remaining changes of a request, ends it, and returns the reply. */
  private CompletableFuture<Value> complete(Reconfig request, Configuration now) {
    changing++;
    return change(request, steps(now, Target.of(request.record())))
        .whenComplete((done, failure) -> {
          changing--;
          if (failure != null) { // the request must not block later ones
            var _ = membership().members().thenCompose(next -> end(request, next));
          }
        })
        .thenCompose(done -> membership().members())
        .thenCompose(next -> {
          if (!request.equals(state.reconfig()) && !isComplete(request, next)) {
            throw new Refusal(Errors.NO_QUORUM); // another server has given it up
          }
          return end(request, next);
        });
  }

  /** Makes the changes one after the other, unless another server ends the request meanwhile. */
  private CompletableFuture<@Nullable Void> change(Reconfig request, Queue<Change> steps) {
    return membership().members().thenCompose(now -> change(request, steps, now));
  }

  private CompletableFuture<@Nullable Void> change(
      Reconfig request, Queue<Change> steps, Configuration now) {
    if (steps.isEmpty() || !request.equals(state.reconfig())) {
      return CompletableFuture.completedFuture(null);
    }
    return membership()
        .change(steps.element(), now)
        .thenCompose(changed ->
            membership()
                .members()
                .thenCompose(next -> {
                  // If another change came first, this one has to be repeated.
                  if (changed || next.index() == now.index()) {
                    steps.remove();
                  }
                  return change(request, steps, next);
                }));
  }

  /** Updates the node before the reply, so that the client's next read shows the new members. */
  private CompletableFuture<Value> end(Reconfig request, Configuration now) {
    if (!request.equals(state.reconfig())) {
      return CompletableFuture.completedFuture(reply(node().data()));
    }
    Value data = listing(now, Target.of(request.record()));
    if (!now.replicas().contains(log.process())) {
      // This server has left. The remaining ones compute the same data from the stored request.
      return CompletableFuture.completedFuture(reply(data));
    }
    return append(new Command.EndReconfig(request.id(), data))
        .thenApply(answer -> reply(node().data()));
  }

  /** Lists these members, and the observers outside the group file as the client wishes them. */
  private Value listing(Configuration now, Target target) {
    SortedMap<Integer, String> unknown = unknownObservers();
    unknown.keySet().removeIf(server -> !target.keeps(server));
    unknown.putAll(target.joining.tailMap(servers.size() + 1));
    unknown.values().removeIf(line -> !ConfigNode.isObserver(line)); // group files may differ
    long version = version(now) + (unknown.equals(unknownObservers()) ? 0 : 1);
    return ConfigNode.of(now, settings, servers, unknown, version);
  }

  private Value reply(Value data) {
    RecordWriter reply = new RecordWriter().putValue(data);
    node().withData(data, node().mzxid(), node().mtime(), -1).putStat(reply);
    return reply.toValue();
  }
}
