package com.example.bank;

import java.util.*;
import org.remora.group.*;

/** Version 3 of the bank: a copy of version 2, with the changes that are marked "new". */
class Bank3 {
  static final Service<Bank3> SERVICE =
      Service.of(Bank3::new, Request.class)
          .version(2, bank -> bank.accounts.values().forEach(a -> a.overdraft += 100))
          .version(3) // new
          .withRefusal(NoFunds.class)
          .withSenders((sender, command, bank) -> !(command instanceof Expire)) // against liars
          .afterRestore(bank -> bank.ledger.forEach(bank::index));

  final Map<String, Account> accounts = new TreeMap<>();
  final Map<UUID, Entry> holds = new TreeMap<>();
  final List<Entry> ledger = new ArrayList<>();
  final transient Map<String, UUID> transfers = new HashMap<>(); // by reference

  static class Account {
    long balance, held, overdraft;
  }

  sealed interface Request {}

  record Open(String name, int amount) implements Request, Command.InContext<Bank3, UUID> {
    public UUID applyTo(Bank3 bank, Context c) {
      if (bank.accounts.containsKey(name)) throw new IllegalArgumentException(name + " exists");
      Entry entry = bank.book(c, "open", name, name, amount);
      bank.accounts.computeIfAbsent(name, n -> new Account()).balance = amount;
      return entry.id();
    }
  }

  /** A repeated reference gets its first answer, so a customer may retry after a crash. */
  record Transfer(String reference, String from, String to, int amount)
      implements Request, Command.InContext<Bank3, UUID> {
    public UUID applyTo(Bank3 bank, Context c) {
      if (bank.transfers.containsKey(reference)) return bank.transfers.get(reference);
      Account payer = bank.account(from), payee = bank.account(to);
      long held = c.version() < 2 ? 0 : bank.held(from); // new
      NoFunds.check(from, amount, payer.balance + payer.overdraft - held);
      Entry entry = bank.book(c, "transfer", reference, from, amount);
      payer.balance -= amount;
      payee.balance += amount;
      return entry.id();
    }
  }

  record Hold(String reference, String name, int amount, int seconds)
      implements Request, Command.InContext<Bank3, UUID> {
    public UUID applyTo(Bank3 bank, Context c) {
      Account account = bank.account(name);
      NoFunds.check(name, amount, account.balance + account.overdraft - bank.held(name)); // new
      Entry hold = bank.book(c, "hold", reference, name, amount);
      if (c.version() < 3) account.held += amount; // new
      bank.holds.put(hold.id(), hold);
      c.schedule(hold.id(), c.now().plusSeconds(seconds), new Expire(hold));
      return hold.id();
    }
  }

  record Expire(Entry hold) implements Request, Command.InContext<Bank3, UUID> {
    public UUID applyTo(Bank3 bank, Context c) {
      return bank.endHold(c, "expire", hold);
    }
  }

  /** Pays out a hold before it expires. */
  record Capture(UUID id, String to) implements Request, Command.InContext<Bank3, UUID> {
    public UUID applyTo(Bank3 bank, Context c) {
      Entry hold = bank.holds.get(id);
      if (hold == null) throw new IllegalArgumentException("no hold " + id);
      bank.account(to).balance += hold.amount();
      bank.account(hold.account()).balance -= hold.amount();
      c.cancel(id);
      return bank.endHold(c, "capture", hold);
    }
  }

  record Balance(String name) implements Request, Query<Bank3, String> {
    public String answer(Bank3 bank) {
      return bank.account(name).balance + ", held " + bank.held(name); // new
    }
  }

  record Ledger(int skip) implements Request, Query<Bank3, List<Entry>> {
    public List<Entry> answer(Bank3 bank) {
      return bank.ledger.stream().skip(skip).toList();
    }
  }

  /** New. */
  long held(String name) {
    return holds.values().stream().filter(hold -> hold.account().equals(name)).mapToLong(Entry::amount).sum();
  }

  Account account(String name) {
    if (!accounts.containsKey(name)) throw new IllegalArgumentException("no account " + name);
    return accounts.get(name);
  }

  /** May refuse the amount, so commands call it before they change anything else. */
  Entry book(Context c, String kind, String reference, String name, int amount) {
    if (amount < 0) throw new IllegalArgumentException("negative amount");
    Entry entry = new Entry(kind, reference, c.newId(), name, amount, c.now());
    ledger.add(entry);
    index(entry);
    return entry;
  }

  void index(Entry entry) {
    if (entry.kind().equals("transfer")) transfers.put(entry.reference(), entry.id());
  }

  UUID endHold(Context c, String kind, Entry hold) {
    if (!holds.remove(hold.id(), hold)) throw new IllegalArgumentException("no hold " + hold.id());
    if (c.version() < 3) account(hold.account()).held -= hold.amount(); // new
    return book(c, kind, hold.reference(), hold.account(), hold.amount()).id();
  }

  static Request parse(Scanner in) {
    return switch (in.next()) {
      case "open" -> new Open(in.next(), in.nextInt());
      case "transfer" -> new Transfer(in.next(), in.next(), in.next(), in.nextInt());
      case "hold" -> new Hold(in.next(), in.next(), in.nextInt(), in.nextInt());
      case "capture" -> new Capture(UUID.fromString(in.next()), in.next());
      case "balance" -> new Balance(in.next());
      case "ledger" -> new Ledger(in.nextInt());
      default -> throw new InputMismatchException();
    };
  }
}
