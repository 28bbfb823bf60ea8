package org.remora.sim;

import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.remora.memory.ProcessSet;
import org.remora.memory.internal.Names;

/** Converts the simulator's faults to and from their text form. */
final class FaultText {
  private static final String NUMBER = "(\\d{1,19})";
  private static final String SMALL = "(\\d{1,9})";

  /** The period of a partition or a slowdown may have negative times. */
  private static final String SINCE_UNTIL = "(-?\\d{1,19})-(-?\\d{1,19})";

  private static final String PERIOD = "\\+" + NUMBER + ":" + SINCE_UNTIL;

  private FaultText() {}

  static String of(Fault fault) {
    if (fault instanceof Fault.ProcessCrash crash) {
      return "p" + crash.process() + "@" + crash.nanos();
    }
    if (fault instanceof Fault.ProcessCrashAfter crash) {
      return "p" + crash.process() + "#" + crash.submissions();
    }
    if (fault instanceof Fault.MemoryCrash crash) {
      return "m" + crash.memory() + "@" + crash.nanos();
    }
    if (fault instanceof Fault.MemoryCrashAfter crash) {
      return "m" + crash.memory() + "#" + crash.effects();
    }
    if (fault instanceof Fault.MemoryRebirth rebirth) {
      return "reborn:m" + rebirth.memory() + "@" + rebirth.nanos() + ":" + set(rebirth.unaware());
    }
    if (fault instanceof Fault.MemoryRollback back) {
      return "back:m" + back.memory() + "@" + back.nanos() + ":" + back.copyNanos();
    }
    if (fault instanceof Fault.ForeignMemory foreign) {
      return "foreign:m" + foreign.memory() + "@" + foreign.nanos();
    }
    if (fault instanceof Fault.LyingDisk disk) {
      return "disk:p" + disk.process() + ":" + Names.of(disk.lie());
    }
    if (fault instanceof Fault.SlowMemory slow) {
      return "slow:m" + slow.memory() + period(slow.nanos(), slow.since(), slow.until());
    }
    if (fault instanceof Fault.SlowLink slow) {
      return "slow:p"
          + slow.from()
          + ">p"
          + slow.to()
          + period(slow.nanos(), slow.since(), slow.until());
    }
    if (fault instanceof Fault.Partition cut) {
      return "cut:" + set(cut.side()) + ":" + cut.since() + "-" + cut.until();
    }
    if (fault instanceof Fault.ProcessRestart restart) {
      return "restart:p" + restart.process() + "@" + restart.nanos() + "+" + restart.awakeNanos();
    }
    if (fault instanceof Fault.UnreliableLinks links) {
      String period = links.since() + "-" + links.until();
      return Names.of(links.kind())
          + ":p"
          + links.process()
          + ":"
          + links.perMille()
          + ":"
          + period;
    }
    return "broken:" + ((Fault.BrokenWays) fault).perMille();
  }

  private static String set(ProcessSet processes) {
    return processes.stream().mapToObj(Integer::toString).collect(Collectors.joining("."));
  }

  private static ProcessSet parseSet(String text) {
    return text.isEmpty()
        ? ProcessSet.none()
        : ProcessSet.of(Arrays.stream(text.split("\\.", -1)).mapToInt(Integer::parseInt).toArray());
  }

  private static String period(long nanos, long since, long until) {
    return "+" + nanos + ":" + since + "-" + until;
  }

  static Fault parse(String text) {
    if (text.matches("p\\d+@.*")) {
      long[] numbers = numbers("p" + SMALL + "@" + NUMBER, text);
      return new Fault.ProcessCrash((int) numbers[0], numbers[1]);
    }
    if (text.matches("p\\d+#.*")) {
      long[] numbers = numbers("p" + SMALL + "#" + NUMBER, text);
      return new Fault.ProcessCrashAfter((int) numbers[0], numbers[1]);
    }
    if (text.matches("m\\d+@.*")) {
      long[] numbers = numbers("m" + SMALL + "@" + NUMBER, text);
      return new Fault.MemoryCrash((int) numbers[0], numbers[1]);
    }
    if (text.matches("m\\d+#.*")) {
      long[] numbers = numbers("m" + SMALL + "#" + NUMBER, text);
      return new Fault.MemoryCrashAfter((int) numbers[0], numbers[1]);
    }
    if (text.startsWith("reborn:")) {
      long[] numbers = numbers("reborn:m" + SMALL + "@" + NUMBER + ":[\\d.]*", text);
      ProcessSet unaware = parseSet(text.split(":", -1)[2]);
      return new Fault.MemoryRebirth((int) numbers[0], numbers[1], unaware);
    }
    if (text.startsWith("back:")) {
      long[] numbers = numbers("back:m" + SMALL + "@" + NUMBER + ":" + NUMBER, text);
      return new Fault.MemoryRollback((int) numbers[0], numbers[1], numbers[2]);
    }
    if (text.startsWith("foreign:")) {
      long[] numbers = numbers("foreign:m" + SMALL + "@" + NUMBER, text);
      return new Fault.ForeignMemory((int) numbers[0], numbers[1]);
    }
    if (text.startsWith("disk:")) {
      String lies = String.join("|", Names.all(DiskLie.class));
      long[] numbers = numbers("disk:p" + SMALL + ":(?:" + lies + ")", text);
      return new Fault.LyingDisk(
          (int) numbers[0], Names.constant(DiskLie.class, text.split(":", -1)[2]));
    }
    if (text.startsWith("slow:m")) {
      long[] numbers = numbers("slow:m" + SMALL + PERIOD, text);
      return new Fault.SlowMemory((int) numbers[0], numbers[2], numbers[3], numbers[1]);
    }
    if (text.startsWith("slow:p")) {
      long[] numbers = numbers("slow:p" + SMALL + ">p" + SMALL + PERIOD, text);
      return new Fault.SlowLink(
          (int) numbers[0], (int) numbers[1], numbers[3], numbers[4], numbers[2]);
    }
    if (text.startsWith("cut:")) {
      long[] numbers = numbers("cut:[\\d.]*:" + SINCE_UNTIL, text);
      return new Fault.Partition(parseSet(text.split(":", -1)[1]), numbers[0], numbers[1]);
    }
    if (text.startsWith("restart:")) {
      long[] numbers = numbers("restart:p" + SMALL + "@" + NUMBER + "\\+" + NUMBER, text);
      return new Fault.ProcessRestart((int) numbers[0], numbers[1], numbers[2]);
    }
    if (text.startsWith("lose:") || text.startsWith("repeat:")) {
      long[] numbers = numbers("\\w+:p" + SMALL + ":" + SMALL + ":" + NUMBER + "-" + NUMBER, text);
      var kind = Names.constant(Fault.UnreliableLinks.Kind.class, text.split(":", -1)[0]);
      return new Fault.UnreliableLinks(
          kind, (int) numbers[0], (int) numbers[1], numbers[2], numbers[3]);
    }
    return new Fault.BrokenWays((int) numbers("broken:" + SMALL, text)[0]);
  }

  private static long[] numbers(String pattern, String text) {
    Matcher matcher = Pattern.compile(pattern).matcher(text);
    if (!matcher.matches()) {
      throw new IllegalArgumentException("cannot parse the fault: " + text);
    }
    long[] numbers = new long[matcher.groupCount()];
    for (int i = 0; i < numbers.length; i++) {
      try {
        numbers[i] = Long.parseLong(matcher.group(i + 1));
      } catch (NumberFormatException tooLarge) {
        throw new IllegalArgumentException("cannot parse the fault: " + text, tooLarge);
      }
    }
    return numbers;
  }
}
