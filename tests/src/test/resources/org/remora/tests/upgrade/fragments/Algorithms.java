import static java.util.concurrent.TimeUnit.SECONDS;
import static org.remora.crash.CrashAlgorithm.PROTECTED_MEMORY_PAXOS;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.remora.byzantine.*;
import org.remora.byzantine.hybster.*;
import org.remora.byzantine.keys.*;
import org.remora.byzantine.log.*;
import org.remora.byzantine.pbft.*;
import org.remora.byzantine.replica.*;
import org.remora.crash.*;
import org.remora.crash.log.StateMachine;
import org.remora.memory.*;
import org.remora.memory.disk.FileArchive;
import org.remora.socket.*;
import org.remora.verbs.VerbsNode;
import org.remora.verbs.channel.PeerAuthentication;

/** The manual on single decisions, and on the Byzantine log without a group. */
class Algorithms {
  Signer signer, nextSigner, nextSigner1;
  Endpoint endpoint;
  Security security;
  SocketProcess.Group group;
  SocketProcess process;
  StateMachine stateMachine;
  LocalMachine machine;
  List<Omega> omegas;
  ByzantineInstance instance;
  int clients;
  long session;
  Clock clock;
  ByzantineClient.Connections connections;
  PublicKey replica1, replica2, replica3;
  Membership oldMembers;
  List<Value> parts;

  void store(Object parts) {}

  /** ALGORITHMS.md */
  void decide() throws Exception {
    try (LocalMachine machine = LocalMachine.of(2, 3).build()) { // 2 processes, 3 memories
      List<Omega> omegas = HeartbeatOmega.install(machine, HeartbeatOmega.Settings.DEFAULT);
      List<Consensus> parts = PROTECTED_MEMORY_PAXOS.install(machine, omegas, Instance.of(1));

      CompletableFuture<Value> one = parts.get(0).propose(Value.of("red"));
      CompletableFuture<Value> two = parts.get(1).propose(Value.of("blue"));

      System.out.println("decided: " + one.get(30, SECONDS) + " and " + two.get(30, SECONDS));
    }
  }

  /** BYZANTINE-LOG.md */
  void replica() throws Exception {
    ByzantineLog log = ByzantineLog.of(0, 3).withGroup(signer.group());   // region 0, n = 3, trusted memories
    MemoryHost.of(1, endpoint, security)
        .regions(List.of(log.region())).definers(ProcessSet.none())
        .firstStartFile(Path.of("memory-1.started")).start();
    SocketProcess process = SocketProcess.of(1, group, security).signer(signer).start();
    FileArchive archive = FileArchive.open(Path.of("replica-1"), true);   // true: forces its writes
    ByzantineReplica replica = log.replica(process, stateMachine).archive(archive).start();
  }

  /** BYZANTINE-PROTOCOL.md */
  void others(Value key) throws Exception {
    Pbft pbft = Pbft.of(0, 4, clients);                          // f = 1
    ViewReplica replica = pbft.join(process, stateMachine);      // replica.answer(request) serves the clients
    ByzantineClient client = pbft.client(1, signer, session, clock, connections);
    Hybster hybster = Hybster.of(0, 3, clients);                 // f = 1
    ViewReplica other = hybster.join(process, stateMachine, new KeyedCounter(process.self(), key));
  }

  /** BYZANTINE.md */
  void amongLiars() throws Exception {
    ByzantineInstance instance = ByzantineInstance.of(1, machine.processes());   // f = ⌊(n−1)/2⌋
    List<ByzantineConsensus> parts =
        ByzantineAlgorithm.FAST_AND_ROBUST.install(machine, omegas, instance);
    parts.get(0).propose(Value.of("red")).thenAccept(decision -> {});
  }

  /** BYZANTINE.md */
  void host() throws Exception {
    MemoryHost.of(1, endpoint, security)        // in org.remora.verbs: MemoryHost.define
        .regions(ByzantineAlgorithm.FAST_AND_ROBUST.regions(instance)).definers(ProcessSet.none()).start();
  }

  /** RDMA.md */
  void overRdma(List<java.net.InetSocketAddress> processes, List<java.net.InetSocketAddress> memories, CrashAlgorithm algorithm,
      Instance instance, HeartbeatOmega.Settings settings) throws Exception {
    VerbsNode.Group group = new VerbsNode.Group(processes, memories);      // addresses on the cards
    try (VerbsNode node =
        VerbsNode.of(1, group).authentication(PeerAuthentication.signed(signer)).start()) {
      node.defineEverywhere(HeartbeatOmega.region(node.processes()));
      node.defineEverywhere(algorithm.region(instance, node.processes()).orElseThrow());
      algorithm.join(node, HeartbeatOmega.start(node, settings), instance).propose(Value.of("red"));
    }
  }

  /** log/byzantine-clients.md */
  void client(PublicKey client1, PublicKey client2, PrivateKey key) throws Exception {
    ByzantineLog log = ByzantineLog.of(0, 3).withClients(2);
    Membership members = new Membership(List.of(replica1, replica2, replica3, client1, client2));
    Signer signer = new Ed25519Signer(Ed25519.best(), 3 + 1, key, members);      // client k is process n + k
    SessionSeed seed = new SessionSeed(new SecureRandom().nextLong(), System.currentTimeMillis());
    ByzantineClient client = new ByzantineClient(log, 1, signer, seed, clock, connections);
  }

  /** log/byzantine-clients.md */
  void handOver(ByzantineClient client1, ByzantineClient client2) throws Exception {
    ByzantineLog log = ByzantineLog.of(0, 3).withClients(2).withAdministrator(2);    // client 2 may end the log

    // at the administrator
    ByzantineLog next = ByzantineLog.of(1, 5).withClients(2).withAdministrator(2)    // other replicas, f, sizes
        .withPredecessor(log, signer.group());
    client2.end(next, nextSigner.group(), Value.of("see next.yaml"))                 // the keys of the new group
        .thenAccept(state -> store(state.parts()));                                  // to a file for each new replica

    // at each replica of the successor
    Signer old = Ed25519Signer.verifier(Ed25519.best(), oldMembers);
    ByzantineReplica replica = next.join(process, stateMachine, FinalState.of(log, old, parts));

    // at each client
    client1.ended().thenAccept(note -> client1.continueIn(next, nextSigner1, clock, connections));
  }
}
