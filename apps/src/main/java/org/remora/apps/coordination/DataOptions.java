package org.remora.apps.coordination;

import static org.remora.apps.common.BadInputException.refuseIf;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.admin.Backup;
import org.remora.apps.common.BadInputException;
import org.remora.apps.group.StoreService;
import org.remora.coordination.CoordinationState;
import org.remora.coordination.migrate.Migration;
import picocli.CommandLine.Option;

/** The command-line options that move data into a coordination service, or out of it. */
final class DataOptions {
  @Option(
      names = "--import",
      paramLabel = "DIR",
      description =
          "Fills a new service with the data in this directory, a ZooKeeper server's dataDir."
              + " Does nothing if an import or a restore has filled the service up to that data's"
              + " last transaction, or further. Fails if the service has any other data.")
  private @Nullable Path data;

  @Option(
      names = "--import-log",
      paramLabel = "DIR",
      description =
          "With --import: the dataLogDir of that server, if it has one and --config does not name"
              + " it.")
  private @Nullable Path log;

  @Option(
      names = "--import-anyway",
      description =
          "Imports also if changes may be missing: if a log file is missing or damaged, or the data do not"
              + " match ZooKeeper's digest.")
  private boolean anyway;

  @Option(
      names = "--restore",
      paramLabel = "FILE",
      description =
          "Fills a new service from a file of 'remora client backup'. Does nothing if it was"
              + " restored before. Fails if the service has other data.")
  private @Nullable Path backup;

  @Option(
      names = "--await-import",
      description =
          "Waits until another server of the group has completed its --import or --restore, then"
              + " serves clients.")
  private boolean awaits;

  @Option(
      names = "--export",
      paramLabel = "DIR",
      description =
          "Writes the service's data as a new dataDir for ZooKeeper, and exits without serving."
              + " With --restore, writes the data of that backup.")
  private @Nullable Path export;

  /** The {@code zoo.cfg} that names this server's own data; null if none is to be used. */
  @Nullable ZooConfig config;

  /** The directory to export to; null if the command is to serve. */
  @Nullable Path export() {
    return export;
  }

  boolean awaits() {
    return awaits;
  }

  @Nullable Path backup() {
    return backup;
  }

  /** Refuses to move data or to wait for that, and leaves the files of {@link #config} alone. */
  void restrictToLearners() {
    if (awaits || Stream.of(data, log, backup, export).anyMatch(given -> given != null)) {
      throw new BadInputException(
          "a Byzantine group trusts no single replica: import, restore and export with --learner");
    }
    config = null;
  }

  /** Refuses options that contradict each other. */
  void check(boolean inGroup) {
    if (awaits && (data != null || backup != null)) {
      String other = data != null ? "--import" : "--restore";
      throw new BadInputException(
          "--await-import cannot be combined with %s: give %s to one server, and --await-import to"
                  .formatted(other, other)
              + " the other servers of the group");
    }
    refuseIf(data != null && backup != null, "--import cannot be combined with --restore");
    refuseIf(
        export != null && (awaits || Stream.of(data, log).anyMatch(given -> given != null)),
        "--export cannot be combined with an import: remove its options");
    refuseIf(awaits && !inGroup, "--await-import needs --group");
  }

  /**
   * Refuses a bad backup or a missing directory before a server without state starts. Otherwise it
   * would found a log, and stop. A server with state may have been filled before, and then needs no
   * files.
   */
  void checkSource(@Nullable Path store) throws IOException {
    if ((backup == null && data == null) || StoreService.hasState(store)) {
      return;
    }
    if (backup != null) {
      Backup.read(backup, new CoordinationState());
    } else if (data != null && !Files.isDirectory(data)) {
      throw new BadInputException(data + " is not a directory");
    }
  }

  /**
   * Decides how a new service is filled. ZooKeeper's data that {@link #config} leads to are never
   * ignored silently.
   *
   * @param say gets a line for the operator
   * @return null if there is nothing to import or to check
   */
  @Nullable Migration migration(boolean inGroup, Consumer<String> say) throws IOException {
    Migration migration =
        backup != null ? Migration.ofBackup(backup, Backup::read) : ofFiles(inGroup, say);
    if (log != null && (migration == null || backup != null || (inGroup && data == null))) {
      throw new BadInputException("--import-log needs --import");
    }
    Path ownData = config == null ? null : config.data();
    Path ownLog = config == null ? null : config.log();
    if (migration != null
        && ownData != null
        && ownLog != null
        && (data != null || backup != null)) {
      migration = migration.notOlderThan(ownData, ownLog);
    }
    return migration != null && anyway ? migration.anyway() : migration;
  }

  private @Nullable Migration ofFiles(boolean inGroup, Consumer<String> say) throws IOException {
    Path ownData = config == null ? null : config.data();
    Path ownLog = log != null || config == null ? log : config.log();
    if (data != null) {
      boolean isOwn = ownData != null && isDataDir(data, ownData);
      return new Migration(data, ownLog != null && (log != null || isOwn) ? ownLog : data);
    }
    if (ownData == null || ownLog == null) {
      return awaits ? Migration.elsewhere() : null;
    }
    if (awaits) {
      return Migration.elsewhere(ownData, ownLog);
    }
    if (!Migration.hasFiles(ownData, ownLog)) {
      say.accept("there is nothing to import: ZooKeeper has no data in " + ownData);
      return null;
    }
    return inGroup ? Migration.notRequested(ownData, ownLog) : new Migration(ownData, ownLog);
  }

  private static boolean isDataDir(Path named, Path dataDir) throws IOException {
    for (Path same : new Path[] {dataDir, dataDir.resolve("version-2")}) {
      if (Files.exists(named) && Files.exists(same) && Files.isSameFile(named, same)) {
        return true;
      }
    }
    return false;
  }
}
