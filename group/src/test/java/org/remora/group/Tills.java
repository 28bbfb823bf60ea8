package org.remora.group;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.remora.tests.support.Seeds;

/** Two versions of a service. The second adds something of each kind, and mends a command. */
@SuppressWarnings({
  "SameNameButDifferent",
  "NullOptional"
}) // Both have the same names; null is unused.
final class Tills {
  private Tills() {}

  static <M extends Member> TestGroup.Builder<M> seeded(
      TestGroup.Builder<M> group, boolean byzantine) {
    return (byzantine ? group.byzantine() : group).seed(Seeds.SEED);
  }

  static final class One {
    static final Service<One> SERVICE = Service.of(One::new, Add.class, Show.class);

    long sum;
    final List<Receipt> receipts = new ArrayList<>();

    enum Way {
      CASH
    }

    record Receipt(long sum) {}

    /** Takes negative amounts, which is a bug. */
    record Add(long amount, Map<String, Way> ways) implements Command<One, Receipt> {
      Add(long amount) {
        this(amount, null);
      }

      @Override
      public Receipt applyTo(One till) {
        till.sum += amount;
        till.receipts.add(new Receipt(till.sum));
        return new Receipt(till.sum);
      }
    }

    record Show() implements Query<One, String> {
      @Override
      public String answer(One till) {
        return "sum " + till.sum;
      }
    }
  }

  static final class Two {
    static final Service<Two> BARE =
        Service.of(Two::new, Add.class, Bonus.class, Show.class, Adds.class)
            .withRefusal(Negative.class);
    static final Service<Two> SERVICE = BARE.version(2, till -> till.adds += till.receipts.size());

    long sum;
    final List<Receipt> receipts = new ArrayList<>();
    int adds;

    enum Way {
      CASH,
      CARD
    }

    record Receipt(long sum, int number) {}

    static final class Negative extends RuntimeException {
      private static final long serialVersionUID = 1;
      final long amount;

      Negative(long amount) {
        super(amount + " is negative");
        this.amount = amount;
      }
    }

    record Add(long amount, Map<String, Way> ways, Optional<String> note)
        implements Command.InContext<Two, Receipt> {
      Add(long amount) {
        this(amount, null, null);
      }

      @Override
      public Receipt applyTo(Two till, Context context) {
        if (amount < 0 && context.version() >= 2) {
          throw new Negative(amount);
        }
        till.sum += amount;
        till.receipts.add(new Receipt(till.sum, ++till.adds));
        return new Receipt(till.sum, till.adds);
      }
    }

    record Bonus() implements Command<Two, Long> {
      @Override
      public Long applyTo(Two till) {
        till.sum += 1000;
        return till.sum;
      }
    }

    record Show() implements Query<Two, String> {
      @Override
      public String answer(Two till) {
        return "sum " + till.sum;
      }
    }

    record Adds() implements Query<Two, Integer> {
      @Override
      public Integer answer(Two till) {
        return till.adds;
      }
    }
  }
}
