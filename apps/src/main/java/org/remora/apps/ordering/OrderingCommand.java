package org.remora.apps.ordering;

import static org.remora.apps.group.Hosting.say;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.remora.admin.spi.OrderingModule;
import org.remora.admin.spi.OrderingModule.Block;
import org.remora.admin.spi.OrderingModule.Config;
import org.remora.admin.spi.OrderingModule.Running;
import org.remora.admin.spi.OrderingModule.Setting;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.OrderingLoader;
import org.remora.apps.common.Subcommand;
import org.remora.apps.group.Hosting;
import org.remora.group.Group;
import org.remora.group.MemberStarter;
import org.remora.socket.Endpoint;
import org.remora.store.StoreClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.core.JsonGenerator;

/** The {@code remora ordering} command: an orderer for Hyperledger Fabric. */
@Command(
    name = "ordering",
    description = "Runs an orderer for Hyperledger Fabric until it is stopped.",
    footer = {
      "",
      "Start one for each replica in the group file. Its identity, TLS files and ports come from"
          + " Fabric's orderer.yaml, and from ORDERER_ variables, which take precedence.",
      "Runs until it receives a termination signal. With --until-input-ends, it also stops when"
          + " standard input ends.",
      "Exit code: 0 after a requested stop, 1 if it failed, 2 for bad usage or bad input."
          + " With --check-move: 0 if all channels can be moved, 1 if one has a problem.",
      "",
      "Examples:",
      "  remora ordering --group demo/group.yaml --number 1 --with-memory --join demo/demo.block",
      "  remora ordering --group group.yaml --number 1 --config orderer.yaml --explain",
      "  remora ordering --group group.yaml --number 1 --check-move config.block"
    })
public final class OrderingCommand extends Subcommand {
  @Option(
      names = "--group",
      required = true,
      paramLabel = "FILE.yaml",
      description = "The group file, with all members and their addresses.")
  private Path group = Path.of("group.yaml");

  @Option(
      names = "--number",
      required = true,
      paramLabel = "P",
      description = "The number of this replica in the group file, from 1.")
  private int number;

  @Mixin private Hosting hosting;

  @Option(
      names = "--config",
      paramLabel = "orderer.yaml",
      description =
          "Fabric's settings. By default orderer-P.yaml beside the group file, or else orderer.yaml"
              + " in FABRIC_CFG_PATH, the working directory or /etc/hyperledger/fabric.")
  private @Nullable Path config;

  @Option(
      names = "--join",
      paramLabel = "FILE.block",
      description =
          "Joins the channel of this configuration block, as osnadmin does, unless it has joined"
              + " with it before. It is refused if it could fork the channel. May be repeated.")
  private List<Path> joins = new ArrayList<>();

  @Option(
      names = "--fetch-from",
      paramLabel = "HOST:PORT",
      description =
          "Also fetches missing blocks from this orderer, besides a channel's endpoints. May be"
              + " repeated.")
  private List<String> sources = new ArrayList<>();

  @Option(
      names = "--assume-stopped",
      description =
          "Vouches that the old orderers of a joined channel order nothing any more. A join then"
              + " needs no maintenance mode and no answer from them. It is still refused if one of"
              + " them has a later block.")
  private boolean assumesStopped;

  @Option(
      names = "--check-move",
      paramLabel = "FILE.block",
      description =
          "Fetches the whole history of this configuration block's channel from its running"
              + " orderers, reports what would stop its move to this orderer, and exits without"
              + " serving. May be repeated.")
  private List<Path> moves = new ArrayList<>();

  @Option(
      names = "--cut-early",
      description =
          "Cuts a block as soon as the previous one is on its way, without waiting for the"
              + " channel's BatchTimeout. Give it to all orderers.")
  private boolean cutsEarly;

  @Option(
      names = "--explain",
      description =
          "Reports how Remora handles each of Fabric's settings, and exits without serving.")
  private boolean explain;

  @Option(
      names = "--json",
      description =
          "Once the orderer listens, prints its number and addresses as one JSON object. With"
              + " --explain or --check-move, prints the report as JSON.")
  private boolean json;

  OrderingCommand() {}

  @Override
  public Integer call() throws InterruptedException {
    if (!moves.isEmpty() && (explain || !joins.isEmpty())) {
      throw new BadInputException("--check-move cannot be combined with --explain or --join");
    }
    Group file = read();
    if (!explain && moves.isEmpty() && hosting.isOnlyMemory(file, number)) {
      return hosting.runMemory(spec, file, number, json);
    }
    MemberStarter member = hosting.member(file, number);
    sources.forEach(OrderingCommand::checkSource);
    OrderingModule module = OrderingLoader.load();
    Config settings = module.configure(file, number, config, System.getenv());
    if (explain) {
      return explain(settings);
    }
    try {
      List<Block> blocks = new ArrayList<>();
      for (Path block : moves.isEmpty() ? joins : moves) {
        blocks.add(module.readBlock(block, moves.isEmpty()));
      }
      settings.check();
      return moves.isEmpty()
          ? serve(member, settings, blocks)
          : MoveReports.check(spec.commandLine(), settings, blocks, sources, json);
    } catch (IOException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    }
  }

  private Group read() {
    Group file = hosting.read(group, "ordering");
    // The other commands would take a group without a service for a key-value store.
    if (file.service().isEmpty()) {
      throw new BadInputException(group + " needs the line 'service: ordering'");
    }
    return file;
  }

  private static void checkSource(String source) {
    try {
      Endpoint.parse("tcp:" + source);
    } catch (IllegalArgumentException e) {
      throw new BadInputException("--fetch-from must be HOST:PORT, not " + source);
    }
  }

  private int explain(Config settings) {
    PrintWriter out = out();
    if (json) {
      say(out, JsonText.object(object -> write(object, settings)));
    } else {
      say(out, origin(settings));
      settings.settings().forEach(setting -> report(out, setting));
    }
    settings.check();
    return ExitCode.HOLDS;
  }

  private static String origin(Config settings) {
    return "settings from " + settings.file().map(Path::toString).orElse("the environment");
  }

  /** A key in the file may contain line breaks and a terminal's commands. */
  private static void report(PrintWriter to, Setting setting) {
    say(to, setting.toString().replaceAll("\\p{Cc}", "?"));
  }

  private static void write(JsonGenerator object, Config settings) throws IOException {
    object.writeStringProperty("file", settings.file().map(Path::toString).orElse(null));
    JsonText.write(Map.of("settings", settings.settings()), object);
  }

  private int serve(MemberStarter member, Config settings, List<Block> blocks) throws IOException {
    PrintWriter err = err();
    Running orderer =
        settings.start(
            member,
            cutsEarly,
            assumesStopped,
            sources,
            blocks,
            block -> say(err, "replica " + number + " has joined channel " + block.channel()));
    say(err, origin(settings));
    settings.settings().stream()
        .filter(setting -> !setting.use().equals("used"))
        .forEach(setting -> report(err, setting));
    return hosting.run(
        spec, orderer.host(), () -> Optional.of(started(member.group(), orderer)), false);
  }

  private String started(Group file, Running orderer) {
    Map<String, InetSocketAddress> ports = new LinkedHashMap<>(orderer.ports());
    file.admin(number).ifPresent(admin -> ports.putIfAbsent("admin", admin));
    Endpoint listen = file.replicas().get(number - 1);
    if (json) {
      return JsonText.object(object -> {
        object.writeNumberProperty("replica", number);
        object.writeStringProperty("listen", listen.toString());
        for (Map.Entry<String, InetSocketAddress> port : ports.entrySet()) {
          object.writeStringProperty(port.getKey(), StoreClient.authority(port.getValue()));
        }
      });
    }
    return ports.entrySet().stream()
        .map(port -> port.getKey() + " at " + StoreClient.authority(port.getValue()))
        .collect(Collectors.joining(", ", "replica " + number + " at " + listen + " accepts ", ""));
  }
}
