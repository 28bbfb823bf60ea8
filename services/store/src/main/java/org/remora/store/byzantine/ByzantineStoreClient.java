package org.remora.store.byzantine;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.remora.admin.AdminException;
import org.remora.admin.SignedClient;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.group.Group;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.platform.Platform;
import org.remora.store.KeyPage;
import org.remora.store.KeyValueClient;
import org.remora.store.StoreClient;
import org.remora.store.StoreSecurity;
import org.remora.store.backup.Restoration;
import org.remora.store.byzantine.server.ByzantineStoreServer;
import org.remora.store.machine.KeyListing;
import org.remora.store.machine.KeyValueStore;
import org.remora.store.machine.StoreCommand;

/**
 * A client of the key-value store on the Byzantine log. It asks all replicas, and believes an
 * answer once f + 1 replicas have given that answer, where f is the number of replicas that may
 * lie. Thread-safe.
 */
public final class ByzantineStoreClient implements KeyValueClient, AutoCloseable {
  /** The pieces of a backup in flight. Each can fill an entry. */
  private static final int RESTORE_WINDOW = 8;

  private static final Duration LIST_PAUSE = Duration.ofMillis(50);

  private final SignedClient client;
  private final Duration patience;

  /**
   * Creates a client of these replicas. It does not follow the replacement of one; see {@link #of}.
   *
   * @param number the number of the client
   * @param signer signs for it
   * @param patience the time-out of a request
   * @param security how the client and the replicas authenticate each other
   */
  public ByzantineStoreClient(
      ByzantineLog log,
      int number,
      Signer signer,
      List<InetSocketAddress> replicas,
      Duration patience,
      StoreSecurity security) {
    this(new SignedClient(log, number, signer, replicas, patience, security.access()), patience);
  }

  private ByzantineStoreClient(SignedClient client, Duration patience) {
    this.client = client;
    this.patience = patience;
  }

  /**
   * Creates a client of a group, with the key {@code client-NUMBER.pem} of its directory of keys.
   * This client follows the replacement of a replica, and each of its commands takes effect once.
   *
   * @param patience the time-out of a request
   * @throws org.remora.group.GroupException if the group is not Byzantine, or a key or certificate
   *     cannot be read
   */
  public static ByzantineStoreClient of(Group group, int number, Duration patience) {
    return new ByzantineStoreClient(SignedClient.of(group, number, patience), patience);
  }

  /** As {@link SignedClient#isHandedOver}. */
  public boolean isHandedOver() {
    return client.isHandedOver();
  }

  /**
   * Fills the store of a new group from a backup, which may be of either log. Repeating the call is
   * harmless, and completes a restore that was interrupted. The time-out applies to each piece.
   *
   * @return a line for people
   * @throws IOException if the file is damaged or has a value that is too large; nothing is
   *     changed. Also if the backup exceeds the store's limit; repeat the call with a higher limit
   * @throws Restoration.RefusedException if the store has other contents; nothing is changed
   */
  public String restore(Path backup)
      throws IOException,
          Restoration.RefusedException,
          StoreClient.NoAnswerException,
          InterruptedException {
    try {
      return new Restoration(backup, client.log().entryBytes(), client.commandBytes())
          .send(client::beginAppend, RESTORE_WINDOW);
    } catch (ExecutionException failed) {
      throw noAnswer(Objects.requireNonNullElse(failed.getCause(), failed));
    }
  }

  /**
   * Asks one replica how many commands it has applied, and for their digest. Correct replicas with
   * equal counts have equal digests. The answer may be old, and is false if that replica lies.
   *
   * @param replica the number of the replica, from 1
   * @throws StoreClient.NoAnswerException if that replica gives no valid answer
   */
  @SuppressWarnings("exports") // for our tests, which compare the replicas
  public KeyValueStore.Summary summary(int replica)
      throws StoreClient.NoAnswerException, InterruptedException {
    return await(() ->
        client.get(replica, ByzantineStoreServer.SUMMARY_PATH, KeyValueStore.Summary::decode));
  }

  /** As {@link SignedClient#append}. */
  public Value append(Value command) throws StoreClient.NoAnswerException, InterruptedException {
    return await(() -> client.append(command));
  }

  /** As {@link SignedClient#read}. */
  public Value read(Value question) throws StoreClient.NoAnswerException, InterruptedException {
    return await(() -> client.read(question));
  }

  @Override
  public Optional<String> get(String key)
      throws StoreClient.NoAnswerException, InterruptedException {
    Value found = new ValueReader(read(Value.of(key))).takeValue();
    return found.isBottom() ? Optional.empty() : Optional.of(found.asText());
  }

  @Override
  public StoreClient.Changed set(String key, @Nullable String value)
      throws StoreClient.NoAnswerException, InterruptedException {
    return change(StoreCommand.set(key, valueOf(value)));
  }

  @Override
  public StoreClient.Changed setIf(String key, @Nullable String expected, @Nullable String value)
      throws StoreClient.NoAnswerException, InterruptedException {
    return change(StoreCommand.setIf(key, valueOf(expected), valueOf(value)));
  }

  /**
   * {@inheritDoc}
   *
   * <p>The log cannot order a listing, so f + 1 replicas must have the same page when they answer.
   * If writes prevent that, this client asks for ever shorter pages until its time-out.
   */
  @Override
  public KeyPage list(String prefix, @Nullable String after, int limit)
      throws StoreClient.NoAnswerException, InterruptedException {
    Platform platform = Platform.current();
    long start = platform.nanoTime();
    for (int keys = limit; ; keys = Math.max(1, keys / 2)) {
      try {
        return KeyPage.decode(
            client.read(new KeyListing(prefix, after, keys, client.commandBytes()).encode()));
      } catch (AdminException e) {
        // That is the outcome of KeyValueStore.queryInLog, after the answers have differed.
        if (!String.valueOf(e.getMessage()).contains(MalformedValueException.class.getName())) {
          throw noAnswer(e);
        }
      }
      if (platform.nanoTime() - start >= patience.toNanos()) {
        throw new StoreClient.NoAnswerException(
            "too few replicas gave the same page of keys within "
                + patience.toSeconds()
                + " s: these keys come and go all the time");
      }
      platform.sleep(LIST_PAUSE.toNanos());
    }
  }

  private static Value valueOf(@Nullable String text) {
    return text == null ? Value.BOTTOM : Value.of(text);
  }

  private StoreClient.Changed change(StoreCommand command)
      throws StoreClient.NoAnswerException, InterruptedException {
    Value answer = append(command.encode());
    Optional<String> full = KeyValueStore.Result.refusal(answer);
    if (full.isPresent()) {
      throw new StoreClient.FullException(full.get());
    }
    KeyValueStore.Result result = KeyValueStore.Result.decode(answer);
    return new StoreClient.Changed(
        result.done(), result.before().isBottom() ? "" : result.before().asText());
  }

  private interface Call<T> {
    T make() throws AdminException, InterruptedException;
  }

  private static <T> T await(Call<T> call)
      throws StoreClient.NoAnswerException, InterruptedException {
    try {
      return call.make();
    } catch (AdminException e) {
      throw noAnswer(e);
    }
  }

  private static StoreClient.NoAnswerException noAnswer(Throwable why) {
    return new StoreClient.NoAnswerException(String.valueOf(why.getMessage()));
  }

  /** Ends the client. Changes that were not answered may or may not take effect. */
  @Override
  public void close() {
    client.close();
  }
}
