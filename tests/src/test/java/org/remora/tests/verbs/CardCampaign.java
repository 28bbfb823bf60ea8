package org.remora.tests.verbs;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.checking.adversary.Liar;
import org.remora.tests.support.Seeds;

/**
 * Draws faults for an {@link ArchiveGroup} with the timeouts of {@code init}, on the played card;
 * {@link PlayedCardTest} runs this. The group must answer rightly during each fault of one machine,
 * and be whole after it.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class CardCampaign {
  private static final int ROUNDS = Integer.getInteger("remora.campaign.rounds", 5);

  private enum Fault {
    KILL,
    STOP,
    CABLE,
    /** The peers get no notice that the connections have ended. */
    POWER_CUT,
    /** Among liars only. */
    WRONG_CHECKSUMS,
    /** Among liars only, and last, because the liar's store may be wrong afterwards. */
    LIAR
  }

  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({"3, false", "4, false", "3, true", "4, true"})
  void noFaultLosesAnAnswer(int machines, boolean isFast) throws Exception {
    PlayedCard.attach();
    SplittableRandom random = new SplittableRandom(Seeds.SEED * 8 + machines + (isFast ? 2 : 0));
    ArchiveGroup group =
        new ArchiveGroup(
            directory,
            ArchiveGroup.unpack(ArchiveGroup.archive(), directory.resolve("home")),
            machines,
            yaml -> isFast ? yaml.replace("answer-from: disk", "profile: fast") : yaml);
    try {
      group.startAll();
      group.awaitAnswers();
      for (int round = 0; round < ROUNDS; round++) {
        List<Fault> faults = List.of(Fault.values());
        Fault last = machines == 3 ? Fault.POWER_CUT : Fault.WRONG_CHECKSUMS;
        group.awaitWhole();
        PlayedCard.delay(random.nextBoolean() ? 0 : random.nextLong(2_000_000));
        inflict(faults.get(random.nextInt(faults.indexOf(last) + 1)), group, random);
        if (!isFast && random.nextInt(4) == 0) {
          say("all are killed");
          group.killAll();
          group.startAll();
        }
      }
      group.awaitWhole();
      if (machines > 3) {
        inflict(Fault.LIAR, group, random);
      }
      group.endLoad();
    } finally {
      group.close();
      PlayedCard.delay(0);
    }
  }

  private static void inflict(Fault fault, ArchiveGroup group, SplittableRandom random)
      throws Exception {
    int machine = 1 + random.nextInt(group.machines);
    List<Liar> liars = List.of(Liar.values());
    Liar liar = liars.get(random.nextInt(liars.size()));
    say((fault == Fault.LIAR ? liar : fault) + " at machine " + machine);
    PlayedCard.plug(machine, fault != Fault.CABLE && fault != Fault.POWER_CUT);
    PlayedCard.garble(fault == Fault.WRONG_CHECKSUMS ? machine : 0);
    try {
      if (fault == Fault.KILL || fault == Fault.POWER_CUT) {
        group.kill(machine);
      } else if (fault == Fault.STOP || fault == Fault.LIAR) {
        group.stop(machine);
      }
      if (fault == Fault.LIAR) {
        group.start(machine, " --liar " + liar.name().toLowerCase(Locale.ROOT).replace('_', '-'));
      }
      group.awaitAnswers();
    } finally {
      PlayedCard.plug(machine, true);
      PlayedCard.garble(0);
    }
    if (fault.compareTo(Fault.POWER_CUT) <= 0 && fault != Fault.CABLE) {
      group.start(machine, "");
    }
  }

  private static void say(String step) {
    System.out.printf("%tT.%<tL seed %d: %s%n", System.currentTimeMillis(), Seeds.SEED, step);
  }
}
