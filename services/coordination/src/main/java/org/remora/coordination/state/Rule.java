package org.remora.coordination.state;

/**
 * The rules that keep the service correct while servers lie, each with its reason. The tests
 * disable one rule at a time, and must then find a violation.
 *
 * <p>A <em>server</em> is a sender of commands: a replica, or a client of the log such as a
 * learner. At most f replicas lie, and any number of clients. On the crash log all servers count as
 * one trusted sender, so the rules refuse nothing there.
 */
public enum Rule {
  /**
   * A server opens and uses sessions only if the administrator allows it. Most access lists are
   * open to anyone, so a lying replica with a session could delete most locks.
   */
  ADMISSION,

  /**
   * A request has only those identities that its server may assert. Every server can read the
   * access lists, so it could claim any identity in them without a password.
   */
  IDENTITIES,

  /**
   * The request {@code deleteContainer} needs the permission to delete. ZooKeeper checks none, so a
   * server could delete a TTL node at any time.
   */
  CONTAINER_PERMISSION,

  /** Only the administrator changes the rights of servers. Otherwise a liar would grant its own. */
  ADMINISTRATOR,

  /** Only a server that may assert {@code super} imports a state, since it chooses all contents. */
  IMPORT,

  /**
   * No server lists or changes the members. Curator connects to the addresses in {@code
   * /zookeeper/config}, so a liar could attract the clients of other servers.
   */
  MEMBERS,

  /** Only the owner sends requests of a session. The log shows ids and connections to all. */
  OWNER_WRITES,

  /**
   * Only the owner resumes a session. The hash of the password is no proof, since all servers have
   * it. A resumption also ends the client's current connection.
   */
  OWNER_RESUMES,

  /** Only the owner expires a silent client. No other server can tell that it is silent. */
  OWNER_EXPIRES,

  /** Only the owner reports a client as alive. Otherwise a liar could keep its locks for ever. */
  OWNER_REPORTS,

  /**
   * The sessions of a silent server end when f + 1 replicas have voted for that. One of them is
   * correct, and the correct replicas alone are enough.
   */
  VOTE_QUORUM,

  /** Only replicas vote and move the clock, since only their liars are limited in number. */
  REPLICAS_ONLY,

  /**
   * A vote names the server's last command, and a later command cancels it. Otherwise liars could
   * complete an old vote of a correct replica after the server has returned.
   */
  VOTES_EXPIRE,

  /**
   * The agreed time is the (f + 1)-th highest of the replicas' clocks. So it is never ahead of all
   * correct clocks, and the correct replicas alone advance it.
   */
  CLOCK_QUORUM,

  /**
   * The agreed time never falls. Otherwise liars could set it back to the last reading of a slow
   * replica, and TTL nodes that are created then would expire early.
   */
  CLOCK_NEVER_FALLS,

  /**
   * A successor of the log discards the clocks and votes of the previous replicas. Those of former
   * and current liars together could be more than f.
   */
  SUCCESSOR_FORGETS,

  /**
   * A change gets its server's time only within a bound after the agreed time. Otherwise a liar
   * could give nodes any {@code ctime} and {@code mtime}.
   */
  BOUNDED_STAMPS,

  /**
   * A server has no clients while the agreed time is far behind its own clock, as after an outage.
   * Their TTL nodes would get an old time, and expire early.
   */
  CURRENT_TIME,

  /** A TTL node expires by the agreed time. The sender's time could be early by that bound. */
  SWEEP_BY_AGREED_TIME,

  /**
   * Fragments are joined by their authenticated sender. With the number inside the fragment, a liar
   * could discard or complete the batch of another server.
   */
  FRAGMENTS_BY_SENDER,

  /**
   * A server that may not open sessions has a small limit for its unfinished batch. The batch is in
   * the memory and in every snapshot of all replicas.
   */
  SMALL_BATCHES,

  /**
   * Where servers are limited, a batch is a small part of the state's limit. All servers decode it.
   */
  LIMITED_BATCHES,

  /** Where servers are limited, no short request expands to large access lists or parsed texts. */
  LIMITED_WORK,

  /**
   * Where servers are limited, a session keeps no more than a hash. Only their number is limited.
   */
  LIMITED_VERIFIERS,

  /** Where servers are limited, none takes all sessions. The others' clients could not connect. */
  LIMITED_SESSIONS,

  /** Where servers are limited, none fills the tree. The others' clients could take no lock. */
  LIMITED_NODES,

  /**
   * A server passes on only the answers to its own commands. The log shows {@link Batch#run} to
   * all, so a liar could copy it, and choose the answers that the clients get.
   */
  OWN_ANSWERS,

  /**
   * A server closes a connection two thirds of its session's time-out after it sent its last
   * confirmed command. A correct replica counts silence from a later moment, so the client is
   * disconnected before another client can get its locks.
   */
  LEASE,

  /**
   * A server closes a silent client's connection before it appends the expiry. Other servers may
   * apply that command first, and give the locks away while the client is still connected.
   */
  CLOSE_BEFORE_EXPIRY,

  /**
   * A server appends only the hash of a session's password. With the password, a liar could connect
   * to the owner as that client.
   */
  HASHED_PASSWORDS
}
