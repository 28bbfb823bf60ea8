package org.remora.tests.fabric;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.fabric.Messages.FOREVER;
import static org.remora.tests.fabric.Messages.NEWEST;
import static org.remora.tests.fabric.Messages.OLDEST;
import static org.remora.tests.fabric.Messages.at;
import static org.remora.tests.fabric.Messages.range;
import static org.remora.tests.support.Await.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.Config;
import org.hyperledger.fabric.protos.common.ConfigGroup;
import org.hyperledger.fabric.protos.common.ConfigSignature;
import org.hyperledger.fabric.protos.common.ConfigUpdate;
import org.hyperledger.fabric.protos.common.ConfigUpdateEnvelope;
import org.hyperledger.fabric.protos.common.ConfigValue;
import org.hyperledger.fabric.protos.common.Envelope;
import org.hyperledger.fabric.protos.common.HeaderType;
import org.hyperledger.fabric.protos.common.Metadata;
import org.hyperledger.fabric.protos.common.OrdererBlockMetadata;
import org.hyperledger.fabric.protos.common.Status;
import org.hyperledger.fabric.protos.orderer.BatchSize;
import org.hyperledger.fabric.protos.orderer.DeliverResponse;
import org.hyperledger.fabric.protos.orderer.SeekInfo;

/** The channel of a network, as its applications and administrators use it. Thread-safe. */
final class Channel implements AutoCloseable {
  final Network network;
  private final List<Client> clients = new ArrayList<>();
  private final Set<ByteString> verifiedEnvelopes = ConcurrentHashMap.newKeySet();

  Channel(Network network) throws IOException {
    this.network = network;
    for (int port : network.ports()) {
      clients.add(new Client(port, network.tlsAuthority()));
    }
  }

  /** The connection to an orderer. The numbers begin with 1. */
  Client orderer(int number) {
    return clients.get(number - 1);
  }

  List<Client> orderers() {
    return clients;
  }

  ChainVerifier verifier() throws IOException {
    return new ChainVerifier(network.genesis(), verifiedEnvelopes);
  }

  Envelope transaction(int bytes) {
    return Messages.transaction(network.user(), network.channel(), bytes);
  }

  List<Envelope> transactions(int count) {
    return Stream.generate(() -> transaction(100)).limit(count).toList();
  }

  Envelope seek(SeekInfo.Builder what) {
    return seek(network.user(), what);
  }

  Envelope seek(Identity reader, SeekInfo.Builder what) {
    ByteString data = what.build().toByteString();
    return Messages.envelope(
        reader, HeaderType.DELIVER_SEEK_INFO, network.channel(), data, header -> {});
  }

  List<Block> blocks(Client orderer, SeekInfo.Builder what) throws InterruptedException {
    Client.Delivery delivery = orderer.deliver(seek(what));
    assertThat(delivery.status()).as("the status after the blocks").isEqualTo(Status.SUCCESS);
    return delivery.blocks();
  }

  Block block(Client orderer, long number) throws InterruptedException {
    return blocks(orderer, range(at(number), at(number))).get(0);
  }

  long height(Client orderer) throws InterruptedException {
    return blocks(orderer, range(NEWEST, NEWEST)).get(0).getHeader().getNumber() + 1;
  }

  /** Waits until an orderer serves the channel and has a block. */
  void awaitBlock(Client orderer, long number) throws InterruptedException {
    Envelope seek = seek(range(at(number), at(number)));
    await("block " + number)
        .within(Client.TIMEOUT)
        .until(() -> orderer.deliver(seek).status(), Status.SUCCESS::equals);
  }

  /** Waits until an orderer accepts an envelope. Only 503 and a broken stream are tried again. */
  void awaitAccepted(Client orderer, Envelope envelope) throws InterruptedException {
    sendUntilAccepted(orderer, () -> envelope);
  }

  /**
   * As {@link #awaitAccepted}, with a new envelope for each attempt. Returns the accepted one. An
   * envelope may be ordered despite a 503, and a Raft-type channel would order its repeat too.
   */
  Envelope awaitAnyAccepted(Client orderer) throws InterruptedException {
    return sendUntilAccepted(orderer, () -> transaction(1));
  }

  private static Envelope sendUntilAccepted(Client orderer, Supplier<Envelope> attempts) {
    record Attempt(Envelope envelope, List<Status> answers) {}
    Attempt last =
        await("an orderer to accept an envelope")
            .within(Client.TIMEOUT)
            .until(
                () -> {
                  Envelope envelope = attempts.get();
                  return new Attempt(
                      envelope,
                      orderer.broadcast(List.of(envelope)).stream()
                          .map(answer -> answer.getStatus())
                          .toList());
                },
                seen ->
                    !seen.answers().isEmpty()
                        && seen.answers().get(0) != Status.SERVICE_UNAVAILABLE);
    assertThat(last.answers()).containsOnly(Status.SUCCESS);
    return last.envelope();
  }

  /** Submits envelopes on one stream, and returns the new blocks up to the last envelope. */
  List<Block> order(Client orderer, List<Envelope> envelopes) throws InterruptedException {
    long height = height(orderer);
    orderer.submit(envelopes);
    return blocksWith(orderer, height, envelopes);
  }

  /** Follows the chain from a block on, until it has held all the envelopes. */
  List<Block> blocksWith(Client orderer, long first, Collection<Envelope> envelopes)
      throws InterruptedException {
    return follow(orderer, range(at(first), FOREVER), envelopes);
  }

  /** As {@link #blocksWith}, at an orderer that may still be starting or recovering. */
  List<Block> awaitBlocksWith(Client orderer, long first, Collection<Envelope> envelopes)
      throws InterruptedException {
    return follow(orderer, bestEffort(range(at(first), FOREVER)), envelopes);
  }

  /** Other seeks get 503 after 5 s without a decision, or 10 s without a block's signatures. */
  private static SeekInfo.Builder bestEffort(SeekInfo.Builder what) {
    return what.setErrorResponse(SeekInfo.SeekErrorResponse.BEST_EFFORT);
  }

  private List<Block> follow(Client orderer, SeekInfo.Builder what, Collection<Envelope> envelopes)
      throws InterruptedException {
    Set<ByteString> missing = new HashSet<>();
    envelopes.forEach(envelope -> missing.add(envelope.toByteString()));
    List<Block> blocks = new ArrayList<>();
    try (var call = orderer.follow(seek(what))) {
      while (!missing.isEmpty()) {
        DeliverResponse answer = call.require();
        assertThat(answer.hasBlock()).withFailMessage("status %s", answer.getStatus()).isTrue();
        blocks.add(answer.getBlock());
        answer.getBlock().getData().getDataList().forEach(missing::remove);
      }
    } catch (AssertionError e) {
      throw new AssertionError(
          "%d of %d envelopes are in no block: %s"
              .formatted(missing.size(), envelopes.size(), e.getMessage()),
          e);
    }
    return blocks;
  }

  /** Verifies that all these orderers have one valid chain up to a block, and returns it. */
  List<Block> commonChain(List<Client> orderers, long last)
      throws InterruptedException, IOException, GeneralSecurityException {
    List<Block> common = List.of();
    for (Client orderer : orderers) {
      awaitBlock(orderer, last);
      List<Block> chain = blocks(orderer, bestEffort(range(OLDEST, at(last))));
      assertThat(chain.size()).as("the number of blocks").isEqualTo(last + 1);
      ChainVerifier verifier = verifier();
      for (Block block : chain.subList(1, chain.size())) {
        verifier.accept(block);
      }
      if (!common.isEmpty()) {
        // The last header covers all earlier blocks by their hashes.
        assertThat(chain.get((int) last).getHeader()).isEqualTo(common.get((int) last).getHeader());
      }
      common = chain;
    }
    return common;
  }

  Config config(Client orderer) throws InterruptedException, IOException {
    Block newest = blocks(orderer, range(NEWEST, NEWEST)).get(0);
    Metadata metadata = Metadata.parseFrom(newest.getMetadata().getMetadata(0));
    long number = OrdererBlockMetadata.parseFrom(metadata.getValue()).getLastConfig().getIndex();
    return Messages.config(block(orderer, number));
  }

  BatchSize batchSize(Client orderer) throws InterruptedException, IOException {
    return BatchSize.parseFrom(
        Messages.ordererGroup(config(orderer)).getValuesOrThrow("BatchSize").getValue());
  }

  /**
   * A signed update of one value in the section Orderer.
   *
   * @param versionStep the increase of the value's version; only 1 is valid
   */
  Envelope update(Config current, Identity signer, String key, Message value, int versionStep) {
    ConfigGroup section = Messages.ordererGroup(current);
    ConfigValue old = section.getValuesOrThrow(key);
    ConfigGroup read = ConfigGroup.newBuilder().setVersion(section.getVersion()).build();
    ConfigValue changed =
        old.toBuilder()
            .setVersion(old.getVersion() + versionStep)
            .setValue(value.toByteString())
            .build();
    ConfigGroup root =
        ConfigGroup.newBuilder().setVersion(current.getChannelGroup().getVersion()).build();
    ByteString update =
        ConfigUpdate.newBuilder()
            .setChannelId(network.channel())
            .setReadSet(root.toBuilder().putGroups("Orderer", read))
            .setWriteSet(
                root.toBuilder()
                    .putGroups("Orderer", read.toBuilder().putValues(key, changed).build()))
            .build()
            .toByteString();
    ByteString header = signer.header().toByteString();
    ByteString signed =
        ConfigUpdateEnvelope.newBuilder()
            .setConfigUpdate(update)
            .addSignatures(
                ConfigSignature.newBuilder()
                    .setSignatureHeader(header)
                    .setSignature(signer.sign(header.concat(update))))
            .build()
            .toByteString();
    return Messages.envelope(
        signer, HeaderType.CONFIG_UPDATE, network.channel(), signed, edit -> edit.clearTxId());
  }

  /** Changes a value as the administrator, and waits for the block with the new configuration. */
  void reconfigure(Client orderer, String key, Message value)
      throws InterruptedException, IOException {
    long next = height(orderer);
    orderer.submit(List.of(update(config(orderer), network.admin(), key, value, 1)));
    // Unanswered envelopes of an earlier check may still be ordered before the update.
    while (!Messages.isConfig(block(orderer, next))) {
      next++;
    }
    assertThat(Messages.ordererGroup(config(orderer)).getValuesOrThrow(key).getValue())
        .isEqualTo(value.toByteString());
  }

  @Override
  public void close() {
    clients.forEach(Client::close);
  }
}
