package org.remora.admin;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import org.remora.crash.log.StateMachine;
import org.remora.group.Group;
import org.remora.group.Member;
import org.slf4j.LoggerFactory;

/**
 * A service as a {@link ServiceHost} runs it. Only {@link #machine} is required, so {@code group ->
 * new MyMachine()} is a service.
 *
 * <p>The host calls the methods in the order in which they stand here, on its own thread. It
 * repeats that for each successor of the group. Once it has called {@link #machine}, it calls
 * {@link #drain} and {@link #close} too, even if a step between them has thrown or was left out.
 */
@FunctionalInterface
public interface HostedService {
  /** The addresses of a replica's admin port; by default the group's. A learner has none. */
  default List<InetSocketAddress> adminAddresses(Group group, int replica) {
    return group.boundAdmin(replica).stream().toList();
  }

  /** A new state machine in its initial state. */
  StateMachine machine(Group group) throws IOException;

  /**
   * Opens the service's own ports. A learner has the current state by now; a replica may not.
   *
   * @param port takes routes, metrics and addresses. The host starts it, if it has an address
   */
  default void open(Member member, AdminServer.Builder port) throws IOException {}

  /**
   * Does the part of the start that waits for the log, such as an import. It runs on another
   * thread, which is interrupted once the member has stopped. An exception ends the host.
   */
  default void prepare() throws IOException, InterruptedException {}

  /** The reason why the open service takes no clients now, for {@code /health}. Any thread asks. */
  default Optional<String> obstacle() {
    return Optional.empty();
  }

  /** The reason why the service has stopped by itself, which ends the host. It is polled. */
  default Optional<String> failure() {
    return Optional.empty();
  }

  /** Stops the parts that must end while the member still runs. */
  default void drain() {}

  /** Releases the rest. The member has stopped, and has answered its pending commands. */
  default void close() {}

  /** Gets a line for the operator about a replacement, at any time. By default it is logged. */
  default void report(String line) {
    LoggerFactory.getLogger(ServiceHost.class).warn(line);
  }
}
