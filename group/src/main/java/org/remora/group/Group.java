package org.remora.group;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.LogSettings;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Starts;
import org.remora.group.config.Transport;
import org.remora.group.config.Trust;
import org.remora.memory.Host;
import org.remora.memory.ProcessSet;
import org.remora.socket.Endpoint;

/**
 * The description that all members of a replicated service share: their addresses, credentials and
 * stores, and the settings of the log. It comes from {@link #read} or {@link #builder}; programs do
 * not implement it. Immutable and thread-safe.
 *
 * <p>Replicas and memories are numbered from 1. A method throws {@link GroupException} for a number
 * that the group does not have.
 */
public interface Group {
  /**
   * Reads a group file. Paths in it are relative to its directory. Keys and certificates are read
   * only when they are needed, so a machine needs only its own.
   *
   * <p>If the file has neither {@code directory} nor any {@code store}, the members keep their data
   * in the directory {@code data} beside it. With {@code directory: none} they keep nothing.
   *
   * @throws GroupException that names the line of the mistake
   */
  static Group read(Path file) {
    return GroupFile.read(file).durableByDefault();
  }

  /**
   * As {@link #read}, but as the commands for single members do: if the file says nothing of
   * stores, the members keep nothing.
   *
   * @param transport {@code tcp}, {@code unix} or {@code rdma} in place of the file's; or null
   */
  static Group readAsWritten(Path file, @Nullable String transport) {
    return GroupFile.read(file, transport == null ? null : Transport.parse(transport));
  }

  /** Begins a group that is described in code. */
  static GroupBuilder builder() {
    return new GroupBuilder();
  }

  /**
   * This group after changes of its machines, unless it knows later ones. {@link #read} does the
   * same with the file {@code group.machines} beside {@code group.yaml}.
   *
   * @param text from {@link org.remora.group.Machines#text}
   * @throws GroupException if the text is damaged, or of another group
   */
  default Group withMachines(String text) {
    return GroupFile.of(this).withMachines(text);
  }

  /** The numbers of the replicas that were removed. The lists keep their last addresses. */
  default ProcessSet removed() {
    return GroupFile.of(this).removed();
  }

  /** The numbers of the memories that were removed. */
  default ProcessSet removedMemories() {
    return GroupFile.of(this).removedMemories();
  }

  /** Prepares the start of the member that has this replica. */
  default MemberStarter member(int number) {
    return new MemberStarter(GroupFile.of(this), number);
  }

  /**
   * Starts the member that has this replica, to make single decisions with the others. It returns
   * without waiting for them. For a member with options, use {@code
   * Decisions.of(group.member(number).directory(path).start(Decisions.SERVICE))}.
   *
   * @throws IOException if an address or a store cannot be used
   */
  default Decisions decisions(int number) throws IOException {
    return Decisions.of(member(number).start(Decisions.SERVICE));
  }

  /**
   * Prepares the start of a learner: a member without a vote that trusts no single replica. It
   * needs the clients' certificate, and the key of a client that no other process uses.
   *
   * @param client the number of that client
   * @throws GroupException if the group is not Byzantine
   */
  default LearnerStarter learner(int client) {
    return new LearnerStarter(GroupFile.of(this), client);
  }

  /**
   * Starts a client of a crash group, and returns without waiting for the members. It needs the
   * clients' certificate, or else the file {@code client.token} beside the group file. The group's
   * key also serves, if this machine has it.
   *
   * @throws IOException if the system has no file descriptor left
   * @throws GroupException if the group is Byzantine, if the credentials cannot be used, or if the
   *     transport is RDMA and a replica lacks the address {@code learners}
   * @throws IllegalArgumentException as {@link Service#machine}
   */
  default <S> Client<S> client(Service<S> service) throws IOException {
    return Client.start(this, service, 0);
  }

  /**
   * As {@link #client(Service)}, for either log. In a Byzantine group the client also needs the key
   * with this number. At most eight clients can use one key at a time. A crash group has no such
   * keys, and does not use the number.
   */
  default <S> Client<S> client(Service<S> service, int number) throws IOException {
    return Client.start(this, service, number);
  }

  /** As {@link #client(Service)}, for a service in a database. The client needs no database. */
  default <D extends Database> Client<D> client(DatabaseService<D> service) throws IOException {
    return client(service.typed);
  }

  /** As {@link #client(Service, int)}, for a service in a database. */
  default <D extends Database> Client<D> client(DatabaseService<D> service, int number)
      throws IOException {
    return client(service.typed, number);
  }

  /**
   * Starts a memory that runs apart from the replicas, as {@code remora memory} does.
   *
   * @throws IOException if its address or its store cannot be used
   */
  default Host startMemory(int number) throws IOException {
    return Starts.memory(GroupFile.of(this), number, List.of());
  }

  /** The addresses of the replicas for the other members, spares included. */
  List<Endpoint> replicas();

  /** The addresses of the memories, spares included. */
  List<Endpoint> memories();

  /** The address at which a replica serves the clients of its service, if it has one. */
  Optional<InetSocketAddress> clients(int replica);

  /** The addresses of the replicas for clients. Each replica must have one. */
  default List<InetSocketAddress> clients() {
    return GroupFile.of(this).clients();
  }

  /**
   * The address of a replica's admin port, if it has one. The key-value store serves it at the
   * address for its clients by default.
   */
  Optional<InetSocketAddress> admin(int replica);

  /** The address to listen at for {@link #clients(int)}. The setting {@code bind} can change it. */
  default Optional<InetSocketAddress> boundClients(int replica) {
    return GroupFile.of(this).boundClients(replica);
  }

  /** The address to listen at for {@link #admin}. The setting {@code bind} can change it. */
  default Optional<InetSocketAddress> boundAdmin(int replica) {
    return GroupFile.of(this).boundAdmin(replica);
  }

  /** Whether the addresses of the replicas and memories are those of RDMA cards. */
  default boolean isOverRdma() {
    return GroupFile.of(this).isOverRdma();
  }

  /**
   * The socket at which a replica answers learners and typed clients, if that is not its address
   * for members.
   */
  default Optional<Endpoint> learners(int replica) {
    return GroupFile.of(this).learners(replica);
  }

  /**
   * Whether a {@link Member} opens its admin port by itself. It does if every replica has an admin
   * address, unless the file has {@code open-admin: false}.
   */
  default boolean opensAdmin() {
    return GroupFile.of(this).opensAdmin();
  }

  /** The admin ports of the replicas. Each replica must have one. */
  default List<InetSocketAddress> admins() {
    return GroupFile.of(this).admins();
  }

  /** The initial members: all that are not spares. */
  default Configuration members() {
    return GroupFile.of(this).members();
  }

  /** The directory in which a replica keeps its state; null for none. */
  default @Nullable Path storeOf(int replica) {
    return GroupFile.of(this).storeOf(replica);
  }

  /** The file in which a memory keeps its contents; null for none. */
  default @Nullable Path journalOf(int memory) {
    return GroupFile.of(this).journalOf(memory);
  }

  /** The group file. For a group from {@link #builder}, only its directory has a meaning. */
  default Path file() {
    return GroupFile.of(this).file();
  }

  /**
   * Returns the number of a member, if it is in {@code 1..most}.
   *
   * @throws GroupException otherwise, which calls the number by {@code name}
   */
  default int number(String name, int number, int most) {
    if (number < 1 || number > most) {
      throw new GroupException(
          name + " is " + number + ", but " + this + " allows only 1.." + most);
    }
    return number;
  }

  /** The name of the group's service, if it has one. */
  Optional<String> service();

  /** Whether the group runs the Byzantine log, on which some replicas may lie. */
  boolean toleratesLies();

  /** How many memories may lie: the setting {@code lying-memories}. With 0, all are trusted. */
  default int lyingMemories() {
    return GroupFile.of(this).lyingMemories();
  }

  /**
   * One line for people that continues "The group trusts". It names each host that has more
   * replicas or memories than may lie.
   */
  default String trusts() {
    return Trust.of(this).line();
  }

  /** The settings with which the crash log begins. */
  LogSettings settings();

  /**
   * A copy of the secret that all members share; empty if the group uses only TLS.
   *
   * @throws GroupException if it cannot be read
   */
  Optional<byte[]> key();

  /**
   * The TLS context between the replicas and their clients; empty if the group uses only a key.
   * That of {@code client} accepts every replica, and that of a member accepts clients only.
   * Otherwise as {@link #tls(String, String)}.
   */
  default Optional<SSLContext> tls(String name) {
    return tls(name, name.equals("client") ? "process" : "client");
  }

  /**
   * A TLS context that presents the certificate of {@code name}, and accepts only {@code peer}, on
   * whatever host; empty if the group uses only a key. The files are checked and watched as {@link
   * org.remora.socket.TlsSecurity} describes. A server must still demand a client certificate.
   *
   * @param name {@code process-N} for a replica, {@code memory-N}, or {@code client}
   * @param peer such a name, or {@code process} for every replica
   * @throws GroupException if the files cannot be read, or fail a check
   */
  Optional<SSLContext> tls(String name, String peer);
}
