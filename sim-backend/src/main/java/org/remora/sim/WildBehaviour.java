package org.remora.sim;

import java.util.ArrayList;
import java.util.List;
import org.remora.memory.Clock;
import org.remora.memory.Coin;
import org.remora.memory.Memory;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.Names;

/**
 * Behaviours of a Byzantine process that does not know the algorithm under test. The process may
 * attempt any operation on any memory region, and send any message. Each behaviour uses only the
 * normal API of a process ({@link ProcessContext}), and takes its random choices from that
 * process's random source.
 */
public enum WildBehaviour {
  /** Does nothing at all. */
  SILENT(0) {
    @Override
    void act(Wild wild) {}
  },

  /** Repeatedly fills random registers and sends noise on random channels. */
  FLOOD(4) {
    @Override
    void act(Wild wild) {
      Region region = wild.anyRegion();
      wild.write(region, wild.anyRegister(region), wild.noise(region.registerBytes()));
      wild.send(wild.noise(64));
    }
  },

  /** Reads values of other processes, and writes and sends them as its own, anywhere. */
  REPLAY(3) {
    @Override
    void act(Wild wild) {
      wild.read();
      Region region = wild.anyRegion();
      wild.write(region, wild.anyRegister(region), wild.seen());
      wild.send(wild.seen());
    }
  },

  /** A fuzzer: any operation on any register, with bytes that were read, altered or generated. */
  RANDOM(3) {
    @Override
    void act(Wild wild) {
      Region region = wild.anyRegion();
      switch ((int) wild.coin.below(8)) {
        case 0, 1 -> wild.read();
        case 2 -> wild.changePermission(region);
        case 3 -> wild.send(wild.changed(wild.seen()));
        case 4 -> wild.write(region, wild.anyRegister(region), wild.seen());
        case 5 -> wild.write(region, wild.anyRegister(region), wild.noise(48));
        default -> wild.write(region, wild.anyRegister(region), wild.changed(wild.seen()));
      }
    }
  };

  private static final int MESSAGES_MAX = 48;

  /** The longest pause between two actions, in delays; 0 for no actions. */
  private final long pause;

  WildBehaviour(long pause) {
    this.pause = pause;
  }

  /** The name on the command line: {@code random}. */
  public String commandName() {
    return Names.of(this);
  }

  abstract void act(Wild wild);

  /**
   * Starts the behaviour on a process, against these regions and channels.
   *
   * <p>Without regions or memories it only sends, and repeats or alters the messages that it has
   * received. If no channel is given then, a simulated process takes those that others use.
   */
  public void start(ProcessContext process, List<Region> regions, List<Integer> channels) {
    if (pause > 0) {
      Wild wild = new Wild(process, regions, channels);
      boolean onlySends = regions.isEmpty() || process.memories() == 0;
      process.execute(onlySends ? () -> talk(wild, 0) : () -> goOn(wild));
    }
  }

  /**
   * Sends a bounded number of messages with growing pauses. Endless noise would use up the events
   * of a run before a long timeout expires.
   */
  private void talk(Wild wild, int sent) {
    wild.listen();
    wild.send(
        switch (this) {
          case REPLAY -> wild.seen();
          case RANDOM -> wild.changed(wild.seen());
          default -> wild.noise(64);
        });
    if (sent < MESSAGES_MAX) {
      long longest = (1 + sent / 8) * Clock.DELAY_NANOS;
      wild.process.clock().after(1 + wild.coin.below(longest), () -> talk(wild, sent + 1));
    }
  }

  private void goOn(Wild wild) {
    act(wild);
    wild.process.clock().after(1 + wild.coin.below(pause * Clock.DELAY_NANOS), () -> goOn(wild));
  }

  /** The state of one such process: its targets and the values that it has read. */
  static final class Wild {
    private static final int SEEN_MAX = 64;

    /** Most accesses go to the first registers of a region, because algorithms mostly use these. */
    private static final int NEAR = 24;

    final ProcessContext process;
    final Coin coin;
    private final List<Region> regions;
    private final boolean channelsGiven;
    private List<Integer> channels;
    private final List<Value> seen = new ArrayList<>(List.of(Value.of("seen")));

    Wild(ProcessContext process, List<Region> regions, List<Integer> channels) {
      this.process = process;
      this.regions = List.copyOf(regions);
      this.channels = List.copyOf(channels);
      channelsGiven = !channels.isEmpty();
      coin = process.coin();
    }

    Region anyRegion() {
      return regions.get((int) coin.below(regions.size()));
    }

    int anyRegister(Region region) {
      int near = coin.below(8) == 0 ? region.registers() : Math.min(NEAR, region.registers());
      return (int) coin.below(near);
    }

    private Memory anyMemory() {
      return process.memory(1 + (int) coin.below(process.memories()));
    }

    Value seen() {
      return seen.get((int) coin.below(seen.size()));
    }

    void read() {
      Region region = anyRegion();
      anyMemory().read(region, anyRegister(region), (outcome, value) -> remember(value));
    }

    void listen() {
      if (!channelsGiven && process instanceof SimProcess simulated) {
        channels = simulated.channelsInUse();
      }
      for (int channel : channels) {
        process.links(channel, Value::toString).onReceive((from, message) -> remember(message));
      }
    }

    private void remember(Value value) {
      if (!value.isBottom()) {
        if (seen.size() == SEEN_MAX) {
          seen.remove((int) coin.below(SEEN_MAX));
        }
        seen.add(value);
      }
    }

    void write(Region region, int register, Value value) {
      Value fitting =
          value.length() > region.registerBytes() ? value.slice(0, region.registerBytes()) : value;
      if (!region.words() || fitting.length() == Long.BYTES) {
        anyMemory().write(region, register, fitting, outcome -> {});
      }
    }

    void changePermission(Region region) {
      int n = process.processes();
      Permission permission =
          switch ((int) coin.below(4)) {
            case 0 -> Permission.open(n);
            case 1 -> Permission.readOnly(n);
            case 2 -> Permission.soleWriter(process.self(), n);
            default ->
                new Permission(
                    ProcessSet.of(1 + (int) coin.below(n)), ProcessSet.none(), ProcessSet.none());
          };
      anyMemory().changePermission(region, permission, outcome -> {});
    }

    void send(Value message) {
      if (!channels.isEmpty()) {
        process
            .links(channels.get((int) coin.below(channels.size())), Value::toString)
            .send(1 + (int) coin.below(process.processes()), message);
      }
    }

    Value noise(int lengthMax) {
      byte[] bytes = new byte[1 + (int) coin.below(lengthMax)];
      long word = coin.below(Long.MAX_VALUE);
      for (int i = 0; i < bytes.length; i++) {
        // A cheap generator: a flood needs many bytes, not good randomness.
        word = word * 6364136223846793005L + 1442695040888963407L;
        bytes[i] = (byte) (word >>> 56);
      }
      return Value.of(bytes);
    }

    Value changed(Value value) {
      byte[] bytes = value.toBytes();
      if (bytes.length == 0) {
        return noise(8);
      }
      bytes[(int) coin.below(bytes.length)] ^= (byte) (1 + coin.below(255));
      return Value.of(bytes);
    }
  }
}
