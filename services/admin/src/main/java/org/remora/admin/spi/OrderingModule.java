package org.remora.admin.spi;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.admin.ServiceHost;
import org.remora.group.Group;
import org.remora.group.GroupException;
import org.remora.group.MemberStarter;
import org.remora.group.OfflineBackup;
import org.remora.group.config.StoreReport;
import org.remora.memory.Value;

/**
 * The ordering service as the {@code remora} command uses it. The command loads the implementation
 * by name, so that it is built and runs without gRPC and protobuf. The messages of all exceptions
 * are meant for users.
 */
public interface OrderingModule {
  /** The class that implements this interface. It has a public constructor without parameters. */
  String IMPLEMENTATION = "org.remora.ordering.command.Ordering";

  /** The name of the file with an orderer's settings that is looked for beside the group file. */
  static String configName(int number) {
    return "orderer-" + number + ".yaml";
  }

  /**
   * Reads the settings of an orderer, and starts nothing.
   *
   * @param file its {@code orderer.yaml}; null to look for one
   * @param environment the variables that may override settings, and name the file's directory
   * @throws GroupException if the file cannot be read
   */
  Config configure(Group group, int number, @Nullable Path file, Map<String, String> environment);

  /**
   * Reads and checks a configuration block.
   *
   * @param toJoin false if any readable configuration will do
   * @throws IOException if no orderer could join a channel with it
   */
  Block readBlock(Path file, boolean toJoin) throws IOException;

  /**
   * Generates the keys and certificates of a development network, and block 0 of one channel.
   *
   * @param orderers their addresses for clients
   * @param signatures how many orderers must sign a block of a BFT channel; 0 for f + 1
   * @return the files by their relative paths; the block is in {@code CHANNEL.block}
   */
  Map<String, Value> network(
      List<InetSocketAddress> orderers, String channel, boolean isBft, int signatures);

  /**
   * Verifies an orderer's directory of blocks. Returns a report for each channel, or one for all.
   */
  List<StoreReport> inspect(Path directory);

  /**
   * Writes a backup from the stores of a stopped Byzantine group, as {@link OfflineBackup#write}
   * does. Its notes also have each channel's height, and the steps that continue the channels.
   */
  OfflineBackup backUp(Group group, List<Path> stores, Path file) throws IOException;

  /** A configuration block of a channel, from a file. */
  record Block(Path file, String channel, Value bytes) {}

  /**
   * The report on one setting. The components are the fields of {@code --json}.
   *
   * @param use "used", "not needed", "not supported" or "refused"
   * @param reason empty if none is needed
   * @param source the file and line, or the environment variable
   */
  record Setting(String name, String use, String reason, String source) {
    @Override
    public String toString() {
      return name + ": " + use + (reason.isEmpty() ? "" : ", " + reason);
    }
  }

  /**
   * The result of the check before a channel is moved. The components are the fields of {@code
   * --json}.
   *
   * @param height the number of blocks that were fetched and checked
   * @param configurations how many of them are configurations
   * @param bytes their size
   * @param problems each would stop the move, or the first update after it
   * @param notes further facts for the operator
   */
  record MoveReport(
      String channel,
      long height,
      long configurations,
      long bytes,
      List<String> problems,
      List<String> notes) {}

  /** Follows a check of blocks. */
  @FunctionalInterface
  interface Progress {
    /** So many blocks are checked, of the height that an orderer has reported. */
    void checked(long blocks, long height);
  }

  /** The settings of one orderer. */
  interface Config {
    /** The file that was read; empty if all settings come from the environment. */
    Optional<Path> file();

    /** A report on each setting that has a value. */
    List<Setting> settings();

    /**
     * Checks all settings, and returns the addresses at which the orderer would listen.
     *
     * @throws GroupException if a setting is refused or invalid
     */
    List<InetSocketAddress> check();

    /**
     * Fetches a channel's history with this orderer's identity, and checks that the orderer could
     * continue it. It starts nothing, and writes no file.
     *
     * @param block any configuration block of the channel
     * @param sources orderers to ask besides the block's endpoints, each as {@code HOST:PORT}
     * @throws IOException if the orderer's certificates cannot be used
     */
    MoveReport checkMove(Block block, List<String> sources, Progress progress)
        throws IOException, InterruptedException;

    /**
     * Starts the orderer with its member.
     *
     * @param cutsEarly whether it cuts blocks without waiting for the channel's timeout
     * @param assumesStopped whether the operator vouches that the old orderers of each joined
     *     channel order nothing any more
     * @param sources further orderers to fetch blocks from, each as {@code HOST:PORT}
     * @param blocks the channels that it joins. Its host is serving once it has joined all
     * @param joined gets each of them after the join, on another thread
     */
    Running start(
        MemberStarter member,
        boolean cutsEarly,
        boolean assumesStopped,
        List<String> sources,
        List<Block> blocks,
        Consumer<Block> joined)
        throws IOException;
  }

  /**
   * A running orderer.
   *
   * @param ports {@code clients}, and {@code participation} and {@code operations} if it has them
   */
  record Running(ServiceHost host, Map<String, InetSocketAddress> ports) {}
}
