package org.remora.admin;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.channels.FileChannel;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.admin.machines.Ports;

/** All that differs between the logs for an {@link AdminClient}: the answers that it believes. */
enum Trust {
  /** On the crash log, each replica speaks for the group. */
  ANY_REPLICA {
    @Override
    void requireSingleReplica() {}

    @Override
    Optional<String> machinesIn(HttpResponse<?> answer) {
      return answer.headers().firstValue(Ports.HEADER);
    }

    @Override
    void refused(String why) throws AdminException {
      throw new AdminException(why);
    }

    @Override
    Optional<String> checked(int replica, String status) {
      return Optional.of(status);
    }

    @Override
    Function<List<Optional<String>>, @Nullable String> readiness(AdminClient client)
        throws AdminException, InterruptedException {
      return new Readiness(client.post("/sessions").replica() - 1)::missing;
    }

    @Override
    void backup(AdminClient client, FileChannel out, LongConsumer progress)
        throws IOException, AdminException, InterruptedException {
      client.calls.download("/backup", out, progress);
    }
  },

  /** On the Byzantine log, a fact about the group needs f + 1 replicas. */
  QUORUM {
    @Override
    void requireSingleReplica() {
      throw new UnsupportedOperationException(
          "this request would believe a single replica of a Byzantine group");
    }

    @Override
    Optional<String> machinesIn(HttpResponse<?> answer) {
      return Optional.empty();
    }

    @Override
    void refused(String why) {}

    @Override
    Optional<String> checked(int replica, String status) {
      return ByzantineStatus.checked(replica, status);
    }

    @Override
    Function<List<Optional<String>>, @Nullable String> readiness(AdminClient client) {
      return new ByzantineStatus(client.ports().removed())::missing;
    }

    @Override
    void backup(AdminClient client, FileChannel out, LongConsumer progress)
        throws IOException, AdminException, InterruptedException {
      AgreedDownload.backup(client, out, progress);
    }
  };

  /** Throws unless the answer of a single replica may decide a request. */
  abstract void requireSingleReplica();

  /** The header with the machines that the client is to follow. */
  abstract Optional<String> machinesIn(HttpResponse<?> answer);

  /** Takes the refusal of one replica. It counts as silence unless this method throws. */
  abstract void refused(String why) throws AdminException;

  /** A replica's status as it is safe to show; empty if the answer is no status of that replica. */
  abstract Optional<String> checked(int replica, String status);

  /**
   * Begins the check of {@link AdminClient#awaitReady}, which returns null once nothing is missing.
   */
  abstract Function<List<Optional<String>>, @Nullable String> readiness(AdminClient client)
      throws AdminException, InterruptedException;

  /** As {@link AdminClient#backup}. */
  abstract void backup(AdminClient client, FileChannel out, LongConsumer progress)
      throws IOException, AdminException, InterruptedException;
}
