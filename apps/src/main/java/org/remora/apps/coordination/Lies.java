package org.remora.apps.coordination;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.Ending;
import org.remora.apps.common.ExitCode;
import org.remora.byzantine.log.Liar;
import org.remora.coordination.CoordinationLiar;
import org.remora.coordination.CoordinationServer;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.CoordinationState;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Starts;
import org.remora.memory.Host;
import org.remora.memory.Names;
import org.remora.memory.Node;
import org.remora.socket.SocketGuest;

/**
 * The value of {@code --liar}: the lies of a replica that tests a Byzantine group.
 *
 * @param inTheLog its behaviour in the log's protocol; null for the correct one
 * @param inTheService the commands that its server forges
 */
record Lies(@Nullable Liar inTheLog, List<CoordinationLiar> inTheService) {
  /** Stands for all of {@link CoordinationLiar}. */
  private static final String ALL = "forges-everything";

  static Lies parse(List<String> names) {
    Liar inTheLog = null;
    List<CoordinationLiar> inTheService = new ArrayList<>();
    for (String name : names) {
      if (name.equals(ALL)) {
        inTheService.addAll(List.of(CoordinationLiar.values()));
      } else if (Names.all(CoordinationLiar.class).contains(name)) {
        inTheService.add(Names.constant(CoordinationLiar.class, name));
      } else if (inTheLog == null && Names.all(Liar.class).contains(name)) {
        inTheLog = Names.constant(Liar.class, name);
      } else {
        throw new BadInputException(
            "--liar takes one of %s, and any of %s, %s; not %s"
                .formatted(
                    String.join(", ", Names.all(Liar.class)),
                    String.join(", ", Names.all(CoordinationLiar.class)),
                    ALL,
                    name));
      }
    }
    return new Lies(inTheLog, inTheService.stream().distinct().toList());
  }

  /**
   * Runs a replica that lies {@link #inTheLog}, until the command ends. It has no store and no
   * admin port. Returns the exit code.
   *
   * @param started gets the address for clients
   * @param failed gets the reason why the replica has stopped
   */
  @SuppressWarnings("try") // the port for learners only has to be open
  int run(
      GroupFile file,
      int self,
      boolean withMemory,
      CoordinationSettings settings,
      Ending ending,
      Consumer<InetSocketAddress> started,
      Consumer<String> failed)
      throws IOException {
    ByzantineGroup byzantine = Objects.requireNonNull(file.byzantine());
    if (byzantine.log().predecessor().length() > 0) {
      throw new BadInputException("--liar: a log with a predecessor takes only the service's lies");
    }
    InetSocketAddress clients = file.clients().get(self - 1);
    List<CoordinationState> states = new ArrayList<>();
    try (Host memory = withMemory ? file.startMemory(self) : null;
        Node node = Starts.process(file, self, byzantine.ofReplica(self), false)) {
      Liar.Running liar =
          Objects.requireNonNull(inTheLog)
              .run(
                  byzantine.log(),
                  node,
                  () -> {
                    states.add(CoordinationService.state(file));
                    return states.get(states.size() - 1);
                  });
      byzantine.serveLearners(node, liar.answers());
      try (SocketGuest.Port learners = Starts.learnerPort(file, node, liar.answers());
          CoordinationServer server =
              states.isEmpty()
                  ? null
                  : CoordinationServer.listen(
                      node, liar.replicas().get(0).asLog(), states.get(0), clients, settings)) {
        if (server != null) {
          server.serve(null);
          inTheService.forEach(server::lie);
        }
        started.accept(clients);
        while (!ending.isTold()) {
          Optional<Throwable> why =
              node.failure().or(() -> Optional.ofNullable(memory).flatMap(Host::failure));
          if (why.isPresent()) {
            failed.accept(why.get().toString());
            return ExitCode.FAILS;
          }
        }
        return ExitCode.HOLDS;
      }
    }
  }
}
