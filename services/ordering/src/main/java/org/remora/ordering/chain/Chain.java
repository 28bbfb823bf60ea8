package org.remora.ordering.chain;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.BlockData;
import org.hyperledger.fabric.protos.common.BlockHeader;
import org.hyperledger.fabric.protos.common.ConfigEnvelope;
import org.hyperledger.fabric.protos.common.Envelope;
import org.hyperledger.fabric.protos.common.Payload;
import org.remora.ordering.config.Blocks;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.Refusal;

/** The replicated state of one channel. It cuts envelopes into blocks as Fabric does. */
final class Chain {
  /** The most configuration blocks by which a joining orderer is recognized. */
  private static final int CONFIG_HASHES_MAX = 256;

  /**
   * Limits PreferredMaxBytes. Peers and orderers receive messages of about 100 MiB at most, and an
   * encoded block is larger than the payloads and signatures of its envelopes.
   */
  private static final long PREFERRED_BYTES_MAX = 64 << 20;

  /** Names this life of the channel in commands. */
  final long serial;

  final String name;

  /**
   * The header hashes of the block that began the channel, and of the newest configurations. Any
   * thread may read them.
   */
  final List<ByteString> configHashes = new CopyOnWriteArrayList<>();

  /** The orderers that have joined and not left. */
  final SortedSet<Integer> members = new TreeSet<>();

  /**
   * For each orderer that has ever left, the serial of the ledger with which it has joined again,
   * or 0 if it has not. A new serial keeps a replay of the leave from deleting the new ledger.
   */
  final SortedMap<Integer, Long> leavers = new TreeMap<>();

  /** The replicas whose batch timeout has passed for the next block. */
  final SortedSet<Integer> cutVotes = new TreeSet<>();

  private final BiConsumer<Chain, Block> blocks;
  private final List<ByteString> pending = new ArrayList<>();
  private long pendingBytes;
  private long height;
  private ByteString lastHash = ByteString.EMPTY;
  private ChannelConfig config;

  /** Snapshots hold these bytes, because an encoded {@link #config} has no fixed order. */
  private ByteString configEnvelope;

  private Chain(
      long serial, ChannelConfig config, ByteString envelope, BiConsumer<Chain, Block> blocks) {
    this.serial = serial;
    this.config = config;
    this.blocks = blocks;
    name = config.channel();
    configEnvelope = envelope;
  }

  /** A chain that continues after a configuration block. {@code blocks} gets each later block. */
  static Chain after(
      long serial, Block first, ChannelConfig config, BiConsumer<Chain, Block> blocks) {
    Chain chain = new Chain(serial, config, first.getData().getData(0), blocks);
    chain.height = first.getHeader().getNumber() + 1;
    chain.lastHash = Blocks.hash(first.getHeader());
    chain.configHashes.add(chain.lastHash);
    return chain;
  }

  /** The header hash of the block that began the channel. */
  ByteString identity() {
    return configHashes.get(0);
  }

  ChannelConfig config() {
    return config;
  }

  /** The number of the next block. */
  long height() {
    return height;
  }

  ByteString lastHash() {
    return lastHash;
  }

  boolean hasPending() {
    return !pending.isEmpty();
  }

  /** The serial of a replica's ledger; 0 if the replica has left and keeps no blocks. */
  long ledgerSerial(int replica) {
    return leavers.getOrDefault(replica, serial);
  }

  /** The orderers that have left and not joined again. They keep no blocks, and sign none. */
  Set<Integer> absent() {
    return leavers.keySet().stream()
        .filter(replica -> ledgerSerial(replica) == 0)
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Orders a checked envelope that is no configuration. */
  void add(ByteString envelope) {
    long bytes = sizeOf(envelope);
    long preferred = Math.min(config.preferredMaxBytes(), PREFERRED_BYTES_MAX);
    if (pendingBytes + bytes > preferred) {
      cut();
    }
    pending.add(envelope);
    pendingBytes += bytes;
    if (bytes > preferred || pending.size() >= config.maxMessageCount()) {
      cut();
    }
  }

  /** Orders a checked configuration, in a block of its own. */
  void reconfigure(ByteString envelope, ChannelConfig next) {
    cut();
    config = next;
    configEnvelope = envelope;
    pending.add(envelope);
    cut();
    configHashes.add(lastHash);
    if (configHashes.size() > CONFIG_HASHES_MAX) {
      configHashes.remove(1);
    }
  }

  /** Makes a block of the pending envelopes, if there are any. */
  void cut() {
    if (pending.isEmpty()) {
      return;
    }
    BlockHeader header = Blocks.header(height, lastHash, pending);
    BlockData data = BlockData.newBuilder().addAllData(pending).build();
    height++;
    lastHash = Blocks.hash(header);
    pending.clear();
    pendingBytes = 0;
    cutVotes.clear();
    blocks.accept(this, Block.newBuilder().setHeader(header).setData(data).build());
  }

  /** The bytes of a checked envelope's payload and signature, which are its only fields. */
  private static long sizeOf(ByteString envelope) {
    CodedInputStream in = envelope.newCodedInput();
    long bytes = 0;
    try {
      while (in.readTag() != 0) {
        int length = in.readRawVarint32();
        in.skipRawBytes(length);
        bytes += length;
      }
    } catch (IOException e) {
      throw new IllegalArgumentException("an envelope that passed the check is malformed", e);
    }
    return bytes;
  }

  void write(CodedOutputStream out) throws IOException {
    out.writeInt64NoTag(serial);
    out.writeStringNoTag(name);
    out.writeBytesNoTag(configEnvelope);
    out.writeInt64NoTag(height);
    out.writeBytesNoTag(lastHash);
    Snapshots.writeAll(out, configHashes, out::writeBytesNoTag);
    Snapshots.writeAll(out, pending, out::writeBytesNoTag);
    Snapshots.writeAll(out, members, out::writeInt32NoTag);
    Snapshots.writeAll(out, cutVotes, out::writeInt32NoTag);
    Snapshots.writeMap(out, leavers, out::writeInt64NoTag);
  }

  static Chain read(CodedInputStream in, BiConsumer<Chain, Block> blocks)
      throws IOException, Refusal {
    long serial = in.readInt64();
    String name = in.readString();
    ByteString envelope = in.readBytes();
    ByteString data = Payload.parseFrom(Envelope.parseFrom(envelope).getPayload()).getData();
    ChannelConfig config = ChannelConfig.of(name, ConfigEnvelope.parseFrom(data).getConfig());
    Chain chain = new Chain(serial, config, envelope, blocks);
    chain.height = in.readInt64();
    chain.lastHash = in.readBytes();
    chain.configHashes.addAll(Snapshots.readAll(in, in::readBytes));
    chain.pending.addAll(Snapshots.readAll(in, in::readBytes));
    chain.pendingBytes = chain.pending.stream().mapToLong(Chain::sizeOf).sum();
    chain.members.addAll(Snapshots.readAll(in, in::readInt32));
    chain.cutVotes.addAll(Snapshots.readAll(in, in::readInt32));
    chain.leavers.putAll(Snapshots.readMap(in, in::readInt64));
    if (chain.configHashes.isEmpty()) {
      throw new IOException("channel " + name + " has no first block");
    }
    return chain;
  }
}
