package org.remora.crash.log.internal;

import org.remora.crash.log.Configuration;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaListener;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the events of a replica for an operator, by SLF4J under the name of {@link Replica}. Events
 * that need no action are INFO, and events that may need action are WARN. Individual commands are
 * not logged.
 */
public final class LoggingListener implements ReplicaListener {
  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  private final int self;

  /**
   * The last entry applied when this replica was last logged to be behind. While it stays there,
   * nothing more is logged.
   */
  private long behindAt = -1;

  /**
   * A listener of one replica.
   *
   * @param self the number of its process
   */
  public LoggingListener(int self) {
    this.self = self;
  }

  @Override
  public void leaderChanged(int leader, long proposal) {
    if (leader == self) {
      LOG.info("replica {} leads, term {}", self, proposal);
    } else if (leader == 0) {
      LOG.info("replica {} is no longer the leader of term {}", self, proposal);
    } else {
      LOG.info("replica {} follows replica {}, term {}", self, leader, proposal);
    }
  }

  @Override
  public void configurationChanged(Configuration configuration) {
    LOG.info(
        "replica {}: the group consists of replicas {} and memories {}, from log entry {} on",
        self,
        configuration.replicas(),
        configuration.deciding(),
        configuration.index() + 1);
  }

  @Override
  public void resized(LogSettings settings) {
    LOG.info(
        "replica {}: the log's settings are now: ring {}, window {}, entry-bytes {}",
        self,
        settings.ring(),
        settings.window(),
        settings.entryBytes());
  }

  @Override
  public void behind(long applied) {
    if (behindAt != applied) {
      behindAt = applied;
      LOG.info(
          "replica {} is behind, at entry {}; it fetches the missing entries from another replica",
          self,
          applied);
    }
  }

  @Override
  public void restored(long index) {
    LOG.info("replica {} has installed a snapshot of the state up to entry {}", self, index);
  }

  @Override
  public void leftBehind(int replica, long applied) {
    LOG.warn(
        "replica {} no longer keeps old entries for replica {}, which was at entry {} and may "
            + "have crashed. If it returns, it may need a snapshot to catch up",
        self,
        replica,
        applied);
  }

  @Override
  public void memorySilent(int memory) {
    LOG.warn(
        "replica {} gets no answer from memory {}, which may have crashed. The log "
            + "needs a majority of the memories",
        self,
        memory);
  }

  @Override
  public void memoryAwaited(int memory) {
    LOG.warn(
        "replica {} gets no answer from memory {}. A new log begins only when all of its memories"
            + " have answered: start that memory. Afterwards a majority is enough",
        self,
        memory);
  }

  @Override
  public void memoryAnswers(int memory) {
    LOG.info("replica {} gets answers from memory {} again", self, memory);
  }

  @Override
  public void diskFails(String why) {
    if (why.isEmpty()) {
      LOG.info("replica {} can write to its store on disk again", self);
    } else {
      LOG.warn(
          "replica {} cannot write to its store on disk, and gives up leadership if another"
              + " replica can: {}",
          self,
          why);
    }
  }

  @Override
  public void overloaded(long refused, String why) {
    LOG.warn("replica {} has refused {} operations: {}", self, refused, why);
  }

  @Override
  public void disputed(String why) {
    if (why.isEmpty()) {
      LOG.info("replica {} answers again: a majority agrees with it", self);
    } else {
      LOG.warn("replica {} holds back its answers: {}", self, why);
    }
  }
}
