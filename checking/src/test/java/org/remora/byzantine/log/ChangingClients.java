package org.remora.byzantine.log;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.memory.Coin;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * The clients of a random run. The administrator adds, removes and re-keys them at random times,
 * while they append and read. A key must be served from the answer to its addition until the
 * request for its removal, and never after the answer to that.
 */
final class ChangingClients {
  /** The founding clients. The first one is the administrator. */
  static final int FOUNDERS = 2;

  /** The processes of clients. Each has one key; those after the founders' are spare. */
  static final int PROCESSES = FOUNDERS + 2;

  private final ByzantineLog log;
  private final ByzantineLogRules rules;
  private final Ledger ledger;
  private final Map<ProcessContext, ClientLinks> links = new HashMap<>();
  private final Deque<ProcessContext> spare = new ArrayDeque<>();

  /** The keys in the table, as far as the administrator knows. */
  private final List<Holder> holders = new ArrayList<>();

  private Holder administrator;
  private long sessions;
  private int commands;

  /** A client with one of its keys. */
  private final class Holder {
    final int number;
    final ProcessContext process;
    ByzantineClient client;

    /** Whether the administrator has asked to end this key. */
    boolean isEnding;

    /** The holder that has continued this one's session. */
    Holder heir;

    Holder(int number, ProcessContext process) {
      this.number = number;
      this.process = process;
      client = newClient();
    }

    ByzantineClient newClient() {
      return new ByzantineClient(
          log, number, process.signer(), ++sessions, process.clock(), links(process), rules);
    }

    boolean mayBeRefused() {
      return heir == null ? isEnding : isEnding || heir.mayBeRefused();
    }
  }

  ChangingClients(ByzantineLog log, ByzantineLogRules rules, Ledger ledger) {
    this.log = log;
    this.rules = rules;
    this.ledger = ledger;
  }

  private ClientLinks links(ProcessContext process) {
    return links.computeIfAbsent(process, ClientLinks::new);
  }

  void start(ProcessContext process) {
    int number = process.self() - log.processes();
    if (number > FOUNDERS) {
      spare.add(process);
    } else if (number == log.administrator()) {
      administrator = new Holder(number, process);
      changeLater(process.coin().below(5));
    } else {
      work(new Holder(number, process));
    }
  }

  private void later(ProcessContext process, long nanosMax, Runnable step) {
    String name = "step " + ++commands;
    ledger.open(name);
    process
        .clock()
        .after(
            1 + process.coin().below(nanosMax),
            () -> {
              ledger.close(name);
              step.run();
            });
  }

  private void work(Holder holder) {
    holders.add(holder);
    for (long left = 1 + holder.process.coin().below(3); left > 0; left--) {
      later(holder.process, 150_000, () -> send(holder));
    }
  }

  /** Sends a read, and up to three commands in one batch. */
  private void send(Holder holder) {
    if (holder.heir != null) {
      return;
    }
    for (long left = 1 + holder.process.coin().below(3); left > 0; left--) {
      String command = "c" + holder.number + "." + ++commands;
      ledger.append(
          command,
          holder.client.append(Value.of(command)),
          why -> isRefusal(why) && holder.mayBeRefused());
    }
    ledger.read(
        "c" + ++commands,
        holder.client.read(Value.EMPTY),
        why -> isRefusal(why) && holder.mayBeRefused());
  }

  private static boolean isRefusal(Throwable why) {
    return why.toString().contains("this key is not that of client");
  }

  private void changeLater(long left) {
    if (left > 0) {
      later(
          administrator.process,
          60_000,
          () -> {
            String name = "change " + ++commands;
            ledger.expect(name, change().thenRun(() -> changeLater(left - 1)), why -> false);
          });
    }
  }

  private CompletableFuture<?> change() {
    Coin coin = administrator.process.coin();
    long kind = coin.below(7);
    if (!holders.isEmpty() && (spare.isEmpty() || kind < 2)) {
      Holder removed = holders.remove((int) coin.below(holders.size()));
      removed.isEnding = true;
      return administrator.client.removeClient(removed.number).thenRun(() -> ended(removed, true));
    }
    if (spare.isEmpty()) {
      return administrator.client.clients(0);
    }
    ProcessContext process = spare.remove();
    Value key = process.signer().key();
    if (holders.isEmpty() || kind < 4) {
      return administrator
          .client
          .addClient(key)
          .thenAccept(number -> process.execute(() -> work(new Holder(number, process))));
    }
    Holder old = kind == 4 ? administrator : holders.remove((int) coin.below(holders.size()));
    old.isEnding = true;
    return administrator.client.rekeyClient(old.number, key).thenRun(() -> rekeyed(old, process));
  }

  private void rekeyed(Holder old, ProcessContext process) {
    Holder renewed = new Holder(old.number, process);
    if (old == administrator) {
      administrator = renewed;
    } else {
      later(
          process,
          5_000,
          () -> {
            try {
              renewed.client =
                  old.client.continueIn(log, process.signer(), process.clock(), links(process));
              old.heir = renewed;
            } catch (IllegalStateException closedByARefusal) {
              // The new session, which the holder has already, takes its place.
            }
            work(renewed);
          });
    }
    ended(old, false);
  }

  /**
   * The key has ended, so a new session of it must be refused. A removed key may be added again.
   */
  private void ended(Holder old, boolean isRemoved) {
    later(
        old.process,
        30_000,
        () -> {
          ByzantineClient client = old.newClient();
          String name = "after the end " + ++commands;
          CompletableFuture<Value> answer =
              old.process.coin().flip() ? client.append(Value.of(name)) : client.read(Value.EMPTY);
          ledger.expect(
              name,
              answer.thenRun(() -> ledger.fail(name + " was answered")),
              ChangingClients::isRefusal);
        });
    if (isRemoved) {
      spare.add(old.process);
    }
  }
}
