package com.example.raft;

import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.executor.RaftNodeExecutor;
import io.microraft.impl.local.InMemoryRaftStore;
import io.microraft.model.message.RaftMessage;
import io.microraft.transport.Transport;
import org.remora.testing.host.Host;

/** Runs a MicroRaft node on a simulated host. */
record Adapter(Host host) implements Transport {
  record Endpoint(Integer getId) implements RaftEndpoint {}

  RaftNode start(RaftNode.RaftNodeBuilder builder) {
    var kept = host.kept(InMemoryRaftStore.class);
    var store = kept.orElseGet(InMemoryRaftStore::new);
    // A node that has stored no term has promised nothing, and starts anew.
    if (kept.isPresent() && store.toRestoredRaftState().getTermPersistentState() != null) {
      builder.setRestoredState(store.toRestoredRaftState());
    } else {
      builder.setLocalEndpoint(new Endpoint(host.self()));
      builder.setInitialGroupMembers(host.members(Endpoint::new));
    }
    builder.setExecutor(host.executor(RaftNodeExecutor.class));
    builder.setClock(host.clock());
    builder.setRandom(host.random());
    builder.setTransport(this);
    builder.setStore(store);
    RaftNode node = builder.build();
    host.onReceive(RaftMessage.class, (from, message) -> node.handle(message));
    // The store cannot restore a node that has never started.
    host.watch(node.start().thenRun(() -> host.keep(store)));
    return node;
  }

  @Override
  public void send(RaftEndpoint target, RaftMessage message) {
    host.send((Integer) target.getId(), message);
  }

  @Override
  public boolean isReachable(RaftEndpoint endpoint) {
    return true;
  }
}
