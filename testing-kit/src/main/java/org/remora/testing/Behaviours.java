package org.remora.testing;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Coin;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.WildBehaviour;
import org.remora.testing.liar.Colluder;
import org.remora.testing.liar.TwoFaces;

/**
 * Byzantine behaviours for tests, usable with any algorithm. Some perform random operations without
 * knowledge of the algorithm ({@link WildBehaviour}). The others run the algorithm and falsify what
 * it writes and sends.
 */
public final class Behaviours {
  private static final int REMEMBERED_MAX = 64;

  /** Runs the algorithm up to a random write or message, and is silent from then on. */
  public static final Behaviour STOPS =
      Behaviour.of(
          "stops",
          assault -> {
            long[] left = {assault.process().coin().below(40)};
            runChanging(assault, value -> left[0]-- > 0 ? value : null);
          });

  /**
   * Runs the algorithm twice, with two inputs, on the same registers and links. It signs both
   * values, and shows them to different processes or at different times.
   */
  public static final Behaviour TWO_FACED =
      Behaviour.of(
          "two-faced",
          assault -> {
            LyingProcess.Inbox inbox = new LyingProcess.Inbox();
            new TwoFaces(assault, lie -> new LyingProcess(assault.process(), lie, inbox)).start();
          });

  /** Runs the algorithm, and sometimes replaces a write or message by an earlier one. */
  public static final Behaviour STALE =
      Behaviour.of(
          "stale",
          assault -> {
            Coin coin = assault.process().coin();
            List<Value> said = new ArrayList<>();
            runChanging(assault, value -> stale(coin, said, value));
          });

  /** Runs the algorithm, and alters, truncates or lengthens some of its writes and messages. */
  public static final Behaviour GARBLES =
      Behaviour.of(
          "garbles",
          assault -> {
            Coin coin = assault.process().coin();
            runChanging(assault, value -> coin.below(3) == 0 ? garbled(coin, value) : value);
          });

  /**
   * Runs one copy of the algorithm for each side of a {@link Plan.Split}, each with its own input.
   * So every side hears a consistent story, in messages and in registers. The copies of one side
   * work together with those of the other colluding liars. In a plan without splits, the correct
   * processes alternate between two sides. After [Bano et al. 2021, Twins].
   *
   * <p>This behaviour and the six after it are the <em>colluding</em> ones. With any of them in its
   * worlds, a trial {@linkplain Trial#search searches} for splits that break the algorithm.
   */
  public static final Behaviour TWINS = new Colluder(Colluder.Trick.TWINS);

  /**
   * Like {@link #TWINS}, but sends its messages many times, sends them again in later splits, and
   * passes on the messages and registers of other processes as its own.
   */
  public static final Behaviour REPEATS = new Colluder(Colluder.Trick.REPEATS);

  /**
   * Like {@link #TWINS}, and also runs the algorithm under the numbers of correct processes. It
   * sends and writes what they would, with its own key and permissions. These copies run on a
   * second {@link Program} object. Leave this behaviour out if your program gives a process a
   * secret by its number, such as a key. The kit's {@link TrustedCounter} is safe from it.
   */
  public static final Behaviour IMPOSTOR = new Colluder(Colluder.Trick.IMPOSTOR);

  /**
   * Like {@link #TWINS}, but changes one small number or one input value in what it sends, writes
   * or passes on, and renews its own signatures. After [Winter et al. 2023, ByzzFuzz].
   */
  public static final Behaviour TWEAKS = new Colluder(Colluder.Trick.TWEAKS);

  /**
   * Like {@link #TWINS}, but edits the structure of its messages and registers, and of those that
   * it hears: it swaps, drops, repeats or borrows a part, or takes another value or an extreme
   * number, and signs again. It reads JSON and CBOR by itself and records through {@link
   * Trial#codec}, and guesses the fields of other formats. It also changes permissions as far as
   * the policies allow, and writes the registers that it gains.
   */
  public static final Behaviour EDITS = new Colluder(Colluder.Trick.EDITS);

  /**
   * Like {@link #TWINS}, and repeats messages, writes and changes of permissions on a timer of its
   * own, mostly with a rising number. Or it sends the messages of every round twice, or with the
   * same edit. It goes on to the end of a run only if that would end soon without it. To learn
   * that, the kit runs the plan on a second {@link Program} object.
   */
  public static final Behaviour ENDLESS = new Colluder(Colluder.Trick.ENDLESS);

  /**
   * Like {@link #TWINS}, but holds back and reorders its own steps: some messages and writes leave
   * late or never, and one copy sleeps for a while. It tells each side the other's story later, and
   * moves valid contents to other registers. If the algorithm uses a {@link TrustedCounter}, it
   * also edits single messages and certifies them.
   */
  public static final Behaviour REORDERS = new Colluder(Colluder.Trick.REORDERS);

  private Behaviours() {}

  /** The behaviours that collude and follow the splits of a plan, the simplest first. */
  public static List<Behaviour> colluding() {
    return List.of(TWINS, REPEATS, IMPOSTOR, TWEAKS, EDITS, ENDLESS, REORDERS);
  }

  /** A behaviour that knows nothing of the algorithm. */
  public static Behaviour wild(WildBehaviour behaviour) {
    return Behaviour.of(
        behaviour.commandName(),
        assault ->
            behaviour.start(assault.process(), assault.regions(), assault.program().channels()));
  }

  /** All behaviours, the simplest first and the {@linkplain #colluding colluding} ones last. */
  public static List<Behaviour> all() {
    List<Behaviour> all = new ArrayList<>();
    all.add(wild(WildBehaviour.SILENT));
    all.addAll(List.of(STOPS, TWO_FACED, STALE, GARBLES));
    for (WildBehaviour each : WildBehaviour.values()) {
      if (each != WildBehaviour.SILENT) {
        all.add(wild(each));
      }
    }
    all.addAll(colluding());
    return all;
  }

  private interface Change extends LyingProcess.Lie {
    /** The value to send or write instead; null for none. */
    @Nullable Value of(Value value);

    @Override
    default @Nullable Value write(int memory, Region region, int register, Value value) {
      return of(value);
    }

    @Override
    default @Nullable Value send(int to, Value message) {
      return of(message);
    }
  }

  private static void runChanging(Assault assault, Change change) {
    assault.run(new LyingProcess(assault.process(), change), assault.input());
  }

  private static Value stale(Coin coin, List<Value> said, Value value) {
    if (said.size() < REMEMBERED_MAX) {
      said.add(value);
    }
    return coin.below(3) == 0 ? said.get((int) coin.below(said.size())) : value;
  }

  private static Value garbled(Coin coin, Value value) {
    byte[] bytes = value.toBytes();
    if (bytes.length == 0) {
      return Value.of(new byte[1]);
    }
    switch ((int) coin.below(4)) {
      case 0 -> bytes = Arrays.copyOf(bytes, (int) coin.below(bytes.length));
      case 1 -> bytes = Arrays.copyOf(bytes, bytes.length + 1);
      default -> bytes[(int) coin.below(bytes.length)] ^= (byte) (1 + coin.below(255));
    }
    return Value.of(bytes);
  }
}
