package com.example.bank;

import java.util.*;
import org.remora.group.*;

/** Version 1 of the bank. It has a bug: a transfer can spend money that is on hold. */
class Bank1 {
  static final Service<Bank1> SERVICE =
      Service.of(Bank1::new, Request.class)
          .withRefusal(NoFunds.class)
          .withSenders((sender, command, bank) -> !(command instanceof Expire)) // against liars
          .afterRestore(bank -> bank.ledger.forEach(bank::index));

  final Map<String, Account> accounts = new TreeMap<>();
  final Map<UUID, Entry> holds = new TreeMap<>();
  final List<Entry> ledger = new ArrayList<>();
  final transient Map<String, UUID> transfers = new HashMap<>(); // by reference

  static class Account {
    long balance, held;
  }

  sealed interface Request {}

  record Open(String name, int amount) implements Request, Command.InContext<Bank1, UUID> {
    public UUID applyTo(Bank1 bank, Context c) {
      if (bank.accounts.containsKey(name)) throw new IllegalArgumentException(name + " exists");
      Entry entry = bank.book(c, "open", name, name, amount);
      bank.accounts.computeIfAbsent(name, n -> new Account()).balance = amount;
      return entry.id();
    }
  }

  /** A repeated reference gets its first answer, so a customer may retry after a crash. */
  record Transfer(String reference, String from, String to, int amount)
      implements Request, Command.InContext<Bank1, UUID> {
    public UUID applyTo(Bank1 bank, Context c) {
      if (bank.transfers.containsKey(reference)) return bank.transfers.get(reference);
      Account payer = bank.account(from), payee = bank.account(to);
      NoFunds.check(from, amount, payer.balance);
      Entry entry = bank.book(c, "transfer", reference, from, amount);
      payer.balance -= amount;
      payee.balance += amount;
      return entry.id();
    }
  }

  record Hold(String reference, String name, int amount, int seconds)
      implements Request, Command.InContext<Bank1, UUID> {
    public UUID applyTo(Bank1 bank, Context c) {
      Account account = bank.account(name);
      NoFunds.check(name, amount, account.balance - account.held);
      Entry hold = bank.book(c, "hold", reference, name, amount);
      account.held += amount;
      bank.holds.put(hold.id(), hold);
      c.schedule(hold.id(), c.now().plusSeconds(seconds), new Expire(hold));
      return hold.id();
    }
  }

  record Expire(Entry hold) implements Request, Command.InContext<Bank1, UUID> {
    public UUID applyTo(Bank1 bank, Context c) {
      return bank.endHold(c, "expire", hold);
    }
  }

  record Balance(String name) implements Request, Query<Bank1, String> {
    public String answer(Bank1 bank) {
      return bank.account(name).balance + ", held " + bank.account(name).held;
    }
  }

  record Ledger(int skip) implements Request, Query<Bank1, List<Entry>> {
    public List<Entry> answer(Bank1 bank) {
      return bank.ledger.stream().skip(skip).toList();
    }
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
    account(hold.account()).held -= hold.amount();
    return book(c, kind, hold.reference(), hold.account(), hold.amount()).id();
  }

  static Request parse(Scanner in) {
    return switch (in.next()) {
      case "open" -> new Open(in.next(), in.nextInt());
      case "transfer" -> new Transfer(in.next(), in.next(), in.next(), in.nextInt());
      case "hold" -> new Hold(in.next(), in.next(), in.nextInt(), in.nextInt());
      case "balance" -> new Balance(in.next());
      case "ledger" -> new Ledger(in.nextInt());
      default -> throw new InputMismatchException();
    };
  }
}
