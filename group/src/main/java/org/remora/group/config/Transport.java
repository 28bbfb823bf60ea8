package org.remora.group.config;

import org.remora.memory.internal.Names;
import org.remora.socket.Endpoint;

/** The transport between the members of a group. Clients always use TCP. */
public enum Transport {
  /** Sockets of the kind that each address names. */
  SOCKETS,
  /** TCP sockets. */
  TCP,
  /** Unix-domain sockets. */
  UNIX,
  /** Addresses have the form of TCP, and are those of RDMA cards. */
  RDMA;

  /** Parses the name on the command line or in a file. */
  public static Transport parse(String name) {
    return switch (name) {
      case "sockets" -> SOCKETS;
      case "tcp" -> TCP;
      case "unix" -> UNIX;
      case "rdma", "verbs" -> RDMA;
      default -> throw new IllegalArgumentException("must be tcp, unix or rdma, not " + name);
    };
  }

  /**
   * Returns an address, if it has the form of this transport.
   *
   * @throws IllegalArgumentException if this transport does not use it
   */
  Endpoint checked(Endpoint endpoint) {
    if (this != SOCKETS && (this == UNIX) == (endpoint.path() == null)) {
      throw new IllegalArgumentException(
          "transport "
              + Names.of(this)
              + " needs "
              + (this == UNIX ? "unix:PATH" : "tcp:HOST:PORT")
              + ", not "
              + endpoint);
    }
    return endpoint;
  }
}
