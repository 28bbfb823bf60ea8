package org.remora.apps.group;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.remora.admin.AdminClient;
import org.remora.admin.AdminClient.Confirmed;
import org.remora.admin.AdminException;
import org.remora.admin.Backup;
import org.remora.admin.signed.Succession;
import org.remora.admin.text.JsonText;
import org.remora.admin.text.LossJson;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.Terminal;
import org.remora.apps.group.ClientCommand.KeyAction;
import org.remora.group.Group;
import org.remora.group.OfflineBackup;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.Successions;
import org.remora.memory.ProcessSet;
import org.remora.socket.ClientIdentity;
import org.remora.store.StoreClient;
import org.remora.store.backup.Restoration;
import org.remora.store.byzantine.ByzantineStoreClient;

/** The steps in which operating a crash group differs from operating a Byzantine one. */
public abstract class Procedures {
  private static final String FROM_STORES =
      ". If the memories are lost, stop the replicas and add --from-stores";

  final Group group;

  private Procedures(Group group) {
    this.group = group;
  }

  /** The procedures for the log that a group runs. */
  public static Procedures of(Group group) {
    return group.toleratesLies() ? new Byzantine(group) : new Crash(group);
  }

  /** The group after all replacements that its replicas report now. */
  public Group newest() throws InterruptedException {
    return group;
  }

  /** Runs an action of the key-value store, and returns the exit code. */
  abstract int askForKey(ClientCommand parent, KeyAction action);

  /** How many replicas must make a statement before it counts. */
  abstract int witnesses();

  /** Adds to the lines of the replicas what follows from all their answers. */
  abstract GroupStatus status(
      List<String> lines, List<Optional<String>> answers, ProcessSet removed);

  /** Refuses a source from which the group cannot be backed up. */
  abstract void checkBackup(boolean fromStores, boolean fromSurvivor);

  /** A further sentence for a failed backup, with the sources that are left. */
  abstract String otherBackups(boolean triedSurvivor);

  /** Whether a backup from stores may lack answered commands. */
  abstract boolean mayLackLater(OfflineBackup report);

  /** Fills the running group from a backup, and returns the line for the user. */
  String restore(ClientCommand parent, Path backup)
      throws IOException,
          AdminException,
          Restoration.RefusedException,
          StoreClient.NoAnswerException,
          InterruptedException {
    return Backup.restore(
        group,
        parent.admin(group),
        backup,
        bytes -> Terminal.progress(parent.err(), "%,d MB", bytes / 1_000_000));
  }

  /** How a machine starts after {@code machine move}. */
  abstract Arrival.Kind arrivalAfterMove();

  /**
   * Issues the certificate of a member for its new host, unless it has that already.
   *
   * @param keepsKey whether the member takes its key along
   * @return false if the authority is not here
   */
  abstract boolean certify(Revocation certificates, String name, String host, boolean keepsKey);

  /** Whether this machine, which has the memory with this number, is to run no replica. */
  abstract boolean lacksReplica(int number);

  /** Refuses {@code members}, {@code resize} and {@code accept-loss}, if the log lacks them. */
  void checkChangeByOneReplica() {}

  /** Refuses {@code restore --on}, if the log lacks it. */
  void checkRefounding() {}

  /** Refuses {@code --revoke}, if a change of machines cannot revoke certificates. */
  void checkRevocationByChange() {}

  /** Refuses {@code remora revoke} for a holder whom it would not shut out. */
  public void checkRevocation(String holder) {}

  /** Prints what a new client needs besides its certificate or token. */
  public void reportFurtherNeeds(ClientIdentity client, PrintWriter out) {}

  private static final class Crash extends Procedures {
    Crash(Group group) {
      super(group);
    }

    @Override
    int askForKey(ClientCommand parent, KeyAction action) {
      AdminClient client =
          AdminClient.of(group, group.clients(), parent.first(group), parent.timeout());
      return parent.following(group, client, () -> action.act(new StoreClient(client)));
    }

    @Override
    int witnesses() {
      return 1;
    }

    @Override
    GroupStatus status(List<String> lines, List<Optional<String>> answers, ProcessSet removed) {
      return new GroupStatus(lines, Optional.empty(), Optional.empty());
    }

    @Override
    void checkBackup(boolean fromStores, boolean fromSurvivor) {
      OrderingLimits.refuseBackup(group);
    }

    @Override
    String otherBackups(boolean triedSurvivor) {
      return triedSurvivor
          ? FROM_STORES
          : ". If the majority is lost, add --from-survivor or --from-stores";
    }

    @Override
    boolean mayLackLater(OfflineBackup report) {
      return true;
    }

    @Override
    Arrival.Kind arrivalAfterMove() {
      return Arrival.Kind.MOVED;
    }

    @Override
    boolean certify(Revocation certificates, String name, String host, boolean keepsKey) {
      return certificates.issueFor(group, name, host, keepsKey);
    }

    @Override
    boolean lacksReplica(int number) {
      return false;
    }

    @Override
    void checkRevocationByChange() {
      throw new BadInputException(
          "--revoke needs a Byzantine group; for others, use 'remora revoke'");
    }
  }

  private static final class Byzantine extends Procedures {
    Byzantine(Group group) {
      super(group);
    }

    @Override
    public Group newest() throws InterruptedException {
      return Succession.newest(group);
    }

    @Override
    int askForKey(ClientCommand parent, KeyAction action) {
      try (ByzantineStoreClient client = parent.signedStore(group)) {
        return parent.answered(() -> action.act(client));
      }
    }

    @Override
    int witnesses() {
      int replicas = group.replicas().size() - group.removed().size();
      return (replicas - 1) / 2 + 1;
    }

    /**
     * The summary has the facts that f + 1 replicas report, and the liars that they have proven.
     */
    @Override
    GroupStatus status(List<String> lines, List<Optional<String>> answers, ProcessSet removed) {
      Optional<Confirmed> confirmed = Confirmed.by(answers, removed);
      List<Integer> liars = Confirmed.liars(answers, removed);
      JsonText.Fields summary =
          object -> {
            if (confirmed.isPresent()) {
              object.writeObjectPropertyStart("confirmed");
              object.writeNumberProperty("leader", confirmed.get().leader());
              object.writeNumberProperty("term", confirmed.get().term());
              object.writeNumberProperty("applied", confirmed.get().applied());
              LossJson.write("liars", liars, object);
              object.writeEndObject();
            }
            // The group file says whom it trusts, so that no replica has to be believed on that.
            object.writeStringProperty("trusts", group.trusts());
            object.writeNumberProperty("lyingMemories", group.lyingMemories());
          };
      Optional<String> lack =
          confirmed.isPresent()
              ? Optional.empty()
              : Optional.of("too few replicas answer: all of them could be Byzantine");
      return new GroupStatus(lines, Optional.of(summary), lack);
    }

    @Override
    void checkBackup(boolean fromStores, boolean fromSurvivor) {
      if (!fromStores) {
        OrderingLimits.refuseBackup(group);
        if (fromSurvivor) {
          throw new BadInputException(
              "--from-survivor: one Byzantine replica may lie; use --from-stores");
        }
      }
    }

    @Override
    String otherBackups(boolean triedSurvivor) {
      return FROM_STORES;
    }

    @Override
    boolean mayLackLater(OfflineBackup report) {
      return report.hasMore() || report.unread() > 0;
    }

    @Override
    String restore(ClientCommand parent, Path backup)
        throws IOException,
            AdminException,
            Restoration.RefusedException,
            StoreClient.NoAnswerException,
            InterruptedException {
      // Among liars, the replicas of these two services take no data from each other.
      if (Refounding.isForStore(group, backup)) {
        try (ByzantineStoreClient client = parent.signedStore(group)) {
          return client.restore(backup);
        }
      } else if (group.service().orElse("").equals("coordination")) {
        throw new IOException(
            "a learner restores a Byzantine coordination service, because it owns the sessions:"
                + " remora coordination --learner NAME --restore FILE");
      }
      return super.restore(parent, backup);
    }

    @Override
    Arrival.Kind arrivalAfterMove() {
      // A successor has new stores, so a machine that moves starts empty too.
      return Arrival.Kind.REPLACED;
    }

    @Override
    boolean certify(Revocation certificates, String name, String host, boolean keepsKey) {
      return certificates.issueOnce(group, name);
    }

    @Override
    boolean lacksReplica(int number) {
      // A replica on another machine may have got this number since.
      Group first = group;
      while (Successions.predecessor(first).isPresent()) {
        first = Successions.predecessor(first).orElseThrow();
      }
      return number > first.replicas().size() && !ByzantineGroup.of(group).hasKeyOf(number);
    }

    @Override
    void checkChangeByOneReplica() {
      OrderingLimits.refuseSuccessor(group);
      throw new BadInputException(
          "a Byzantine group has no members, resize and accept-loss: 'hand-over' continues it with"
              + " other members or sizes, and 'backup FILE --from-stores' saves its data if the"
              + " memories are lost");
    }

    @Override
    void checkRefounding() {
      throw new BadInputException("--on: restore a Byzantine group into one from 'remora init'");
    }

    @Override
    public void checkRevocation(String holder) {
      if (holder.matches("(process|memory)-[0-9]+")) {
        throw new BadInputException(
            "a Byzantine machine also has a signing key. 'remora client machine replace' and"
                + " 'machine remove' revoke its keys as a member");
      }
    }

    @Override
    public void reportFurtherNeeds(ClientIdentity client, PrintWriter out) {
      if (client.role().includes(ClientIdentity.Role.READER)) {
        out.println("To read or write, it also needs a signing key: remora client add-client");
      }
    }
  }
}
