package org.remora.tests.faults;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.remora.group.Command;
import org.remora.group.Group;
import org.remora.group.Query;
import org.remora.group.Replicated;
import org.remora.group.Service;
import org.remora.memory.Value;
import org.remora.memory.metrics.DiskMetrics;

/**
 * A member of a bank with about 300 bytes of snapshot and 420 bytes of heap for each account. It
 * takes orders on its standard input, and answers each with one line.
 */
final class LargeBank {
  static final int OUTSTANDING = 64;

  final Map<String, Account> accounts = new HashMap<>();
  long deposits;

  static final class Account {
    long balance;
    String owner = "";
  }

  record Open(int count) implements Command<LargeBank, Integer> {
    @Override
    public Integer applyTo(LargeBank bank) {
      for (int i = 0; i < count; i++) {
        String id = "account-" + bank.accounts.size();
        Account account = new Account();
        account.owner = id + " ".repeat(270 - id.length());
        bank.accounts.put(id, account);
      }
      return bank.accounts.size();
    }
  }

  /** The voucher only fills the log, so that snapshots become due. */
  record Deposit(long choice, Value voucher) implements Command<LargeBank, Long> {
    @Override
    public Long applyTo(LargeBank bank) {
      bank.deposits++;
      return ++bank.accounts.get("account-" + choice % bank.accounts.size()).balance;
    }
  }

  record Audit() implements Query<LargeBank, String> {
    @Override
    public String answer(LargeBank bank) {
      long sum = bank.accounts.values().stream().mapToLong(account -> account.balance).sum();
      return bank.accounts.size() + " " + bank.deposits + " " + sum;
    }
  }

  static final Service<LargeBank> BANK =
      Service.of(LargeBank::new, Open.class, Deposit.class, Audit.class);

  private static final Semaphore ROOM = new Semaphore(0, true);
  private static final AtomicLong ANSWERED = new AtomicLong();
  private static final AtomicLong LONGEST_MILLIS = new AtomicLong();

  /** The arguments are the group file and the member's number. */
  public static void main(String[] args) throws Exception {
    CollectorPauses.log();
    try (var member = Group.read(Path.of(args[0])).member(Integer.parseInt(args[1])).start(BANK)) {
      Thread load = new Thread(() -> load(member));
      load.setDaemon(true);
      load.start();
      for (Scanner in = new Scanner(System.in, UTF_8); in.hasNext(); ) {
        System.out.println(answer(member, in.next(), in));
      }
    }
  }

  private static Object answer(Replicated<LargeBank> member, String order, Scanner in)
      throws Exception {
    switch (order) {
      case "ready" -> member.awaitReady(Duration.ofMinutes(5));
      case "open" -> {
        for (int wanted = in.nextInt(), count = 0; count < wanted; ) {
          count = member.submit(new Open(2000)).get();
        }
      }
      case "load" -> ROOM.release(OUTSTANDING);
      case "rest" -> ROOM.acquire(OUTSTANDING);
      case "audit" -> {
        return member.read(new Audit()).get();
      }
      default -> {}
    }
    var status = member.log().summary().get();
    DiskMetrics store = member.storeMetrics().orElseThrow();
    return "%d %d %d %d %d %d %d"
        .formatted(
            status.leader(),
            status.term(),
            status.applied(),
            store.snapshots().count(),
            store.snapshotBytes(),
            ANSWERED.get(),
            LONGEST_MILLIS.get());
  }

  private static void load(Replicated<LargeBank> member) {
    Value voucher = Value.of(new byte[256]);
    for (long choice = member.number(); ; choice += 7919) {
      ROOM.acquireUninterruptibly();
      long sent = System.nanoTime();
      var _ =
          member
              .submit(new Deposit(choice, voucher))
              .whenComplete((balance, thrown) -> {
                ANSWERED.addAndGet(thrown == null ? 1 : 0);
                LONGEST_MILLIS.accumulateAndGet((System.nanoTime() - sent) / 1_000_000, Math::max);
                ROOM.release();
              });
    }
  }
}
