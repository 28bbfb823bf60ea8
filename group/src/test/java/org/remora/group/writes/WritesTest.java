package org.remora.group.writes;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A proof must be absent for each command that has changed the state, and present for common
 * others.
 */
class WritesTest {
  static final class Refused extends RuntimeException {
    private static final long serialVersionUID = 1;
    long missing;

    Refused(boolean hasTrace) {
      super("refused", null, false, hasTrace);
      missing = 1;
    }
  }

  record Money(String currency) implements Comparable<Money> {
    @Override
    public int compareTo(Money other) {
      if (!currency.equals(other.currency)) {
        throw new Refused(true);
      }
      return 0;
    }
  }

  sealed interface Account {
    long withdraw(long amount);
  }

  static final class Strict implements Account {
    long balance = 10;

    @Override
    public long withdraw(long amount) {
      if (amount > balance) {
        throw new IllegalStateException("%s is more than %s".formatted(amount, balance));
      }
      balance -= amount;
      return balance;
    }
  }

  static final class Hasty implements Account {
    long balance = 10;

    @Override
    public long withdraw(long amount) {
      balance -= amount;
      if (balance < 0) {
        throw new Refused(false);
      }
      return balance;
    }
  }

  static final class Bank {
    final Map<String, Long> balances = new TreeMap<>(Map.of("ann", 5L));
    final List<String> notes = new ArrayList<>();
    final TreeSet<Money> prices = new TreeSet<>(List.of(new Money("EUR")));
    final long[] counts = new long[1];
    final Account strict = new Strict();
    final Account hasty = new Hasty();
    Node last = new Node();

    @Override
    public String toString() {
      return List.of(
              balances,
              notes,
              prices,
              counts[0],
              ((Strict) strict).balance,
              ((Hasty) hasty).balance,
              last.next == null)
          .toString();
    }
  }

  static final class Node {
    Node next;

    Node() {}

    Node(Node previous) {
      previous.next = this;
    }
  }

  public interface Order {
    Object applyTo(Bank bank);
  }

  @SuppressWarnings("UnnecessaryLambda") // The analysis cannot follow it.
  private static final Consumer<Bank> NOTE = bank -> bank.notes.add("x");

  static Stream<Order> unchanged() {
    return Stream.of(
        new Order() {
          @Override
          public Object applyTo(Bank bank) {
            if (bank.balances.getOrDefault("bob", 0L) < 1) {
              throw new Refused(false);
            }
            return bank.balances.merge("bob", -1L, Long::sum);
          }
        },
        new Order() {
          @Override
          public Object applyTo(Bank bank) {
            long before = bank.balances.get("bob");
            bank.balances.put("bob", before + 1);
            return bank.balances.get("ann") + 1;
          }
        },
        new Order() {
          @Override
          public Object applyTo(Bank bank) {
            return bank.strict.withdraw(20);
          }
        },
        new Order() {
          @Override
          public Object applyTo(Bank bank) {
            long old =
                Optional.ofNullable(bank.balances.get("bob")).orElseThrow(() -> new Refused(true));
            return bank.balances.put("bob", old);
          }
        },
        new Order() {
          @Override
          public Object applyTo(Bank bank) {
            for (String name : List.of("ann", "bob")) {
              if (bank.balances.keySet().stream().noneMatch(name::equals)) {
                throw new IllegalArgumentException("no account " + name);
              }
            }
            bank.balances.replaceAll((_, balance) -> balance + 1);
            return bank.counts[0]++;
          }
        });
  }

  static Stream<Order> changed() {
    return Stream.of(
        new Order() {
          @Override
          public Object applyTo(Bank bank) {
            bank.balances.put("ann", bank.balances.get("ann") - 1);
            return bank.balances.put("bob", bank.balances.get("bob") + 1);
          }
        },
        new Order() {
          @Override
          public Object applyTo(Bank bank) {
            return bank.hasty.withdraw(20);
          }
        },
        new Order() {
          @Override
          public Object applyTo(Bank bank) {
            return bank.strict.withdraw(1) + bank.strict.withdraw(20);
          }
        },
        new Order() {
          @Override
          public Object applyTo(Bank bank) {
            for (String name : List.of("ann", "bob")) {
              if (!bank.balances.containsKey(name)) {
                throw new Refused(true);
              }
              bank.balances.remove(name);
            }
            return 0;
          }
        },
        new Order() {
          @Override
          public Object applyTo(Bank bank) {
            try {
              throw new IllegalStateException();
            } finally {
              bank.counts[0]++;
            }
          }
        },
        new Order() {
          @Override
          public Object applyTo(Bank bank) {
            Refused early = new Refused(true);
            bank.notes.add("x");
            throw early;
          }
        },
        new Order() {
          @Override
          public Object applyTo(Bank bank) {
            Stream.of(1, 0).forEach(divisor -> bank.notes.add("" + 1 / divisor));
            return 0;
          }
        },
        new Order() {
          @Override
          public Object applyTo(Bank bank) {
            Stream.of("x").forEach(bank.notes::add);
            throw new Refused(false);
          }
        },
        new Order() {
          @Override
          public Object applyTo(Bank bank) {
            Function<Integer, Integer> check =
                amount -> {
                  throw new Refused(false);
                };
            bank.notes.add("x");
            return Optional.of(1).map(check);
          }
        },
        new Order() {
          @Override
          public Object applyTo(Bank bank) {
            NOTE.accept(bank);
            throw new Refused(false);
          }
        },
        new Order() {
          @Override
          public Object applyTo(Bank bank) {
            var _ = new Node(bank.last);
            throw new Refused(true);
          }
        },
        new Order() {
          @Override
          public Object applyTo(Bank bank) {
            bank.notes.add("x");
            return bank.prices.add(new Money("USD"));
          }
        },
        new Order() {
          @Override
          public Object applyTo(Bank bank) {
            Map<String, Long> more = new LinkedHashMap<>(Map.of("bob", 1L));
            more.put(null, 1L);
            bank.balances.putAll(more);
            return 0;
          }
        },
        new Order() {
          @Override
          @SuppressWarnings("AssignmentExpression") // A store amid those that fill a new array.
          public Object applyTo(Bank bank) {
            throw new IllegalStateException("%s %s".formatted(bank.counts[0] = 7, 1));
          }
        });
  }

  private static boolean isProven(Order order, boolean changes) {
    Bank bank = new Bank();
    try {
      order.applyTo(bank);
    } catch (RuntimeException thrown) {
      assertThat(bank.toString().equals(new Bank().toString())).isEqualTo(!changes);
      return new Writes(List.of(order.getClass()), changes ? List.of(Money.class) : List.of())
          .areAbsentBefore(thrown, order.getClass(), WritesTest.class);
    }
    throw new AssertionError("the command has succeeded");
  }

  @ParameterizedTest
  @MethodSource("unchanged")
  void aCommandThatThrowsFirstIsProven(Order order) {
    assertThat(isProven(order, false)).isTrue();
  }

  @ParameterizedTest
  @MethodSource("changed")
  void aCommandThatHasChangedTheStateIsNot(Order order) {
    assertThat(isProven(order, true)).isFalse();
  }

  @Test
  void nothingIsProvenInAProgramWhoseReadsMayReorderAMap() {
    Order reading = unchanged().findFirst().orElseThrow();
    Order making =
        new Order() {
          @Override
          public Object applyTo(Bank bank) {
            return new LinkedHashMap<>(16, .75f, true);
          }
        };
    Writes writes = new Writes(List.of(reading.getClass(), making.getClass()), List.of());
    assertThat(writes.areAbsentBefore(new Refused(false), reading.getClass(), WritesTest.class))
        .isFalse();
  }
}
