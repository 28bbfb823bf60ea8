package org.remora.group.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.group.codec.Graphs.SEED;

import java.io.ByteArrayInputStream;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.remora.group.codec.Graphs.World;
import org.remora.memory.Value;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

/** Seeded properties of the encoding of object graphs. */
class GraphPropertiesTest {
  private static final int RUNS = Integer.getInteger("remora.codec.runs", 100);
  private static final Codec.Factory CODECS = new Codec.Factory(Map.of("name", Graphs.BY_NAME));
  private static final Codec WORLDS = CODECS.state(Types.of(World.class));
  private static final Codec VERTICES = CODECS.state(Types.of(Vertex.class));

  static final class Vertex {
    final Set<Vertex> edges = new HashSet<>();
  }

  @Search
  @Test
  void aRestoredReplicaHasTheBytesAndTheBehaviourOfOneThatRanOn() {
    for (long seed = SEED; seed < SEED + RUNS; seed++) {
      World steady = new World();
      World restored = new World();
      for (int round = 0; round < 4; round++) {
        assertThat(Graphs.change(restored, 4 * seed + round, 20))
            .as("seed %d", seed)
            .isEqualTo(Graphs.change(steady, 4 * seed + round, 20));
        Value bytes = WORLDS.encode(Value.EMPTY, steady);
        assertThat(WORLDS.encode(Value.EMPTY, restored)).as("seed %d", seed).isEqualTo(bytes);
        WORLDS.decodeAndDiscard(() -> new ByteArrayInputStream(bytes.toBytes()));
        restored = (World) WORLDS.decode(bytes);
        assertThat(WORLDS.encode(Value.EMPTY, restored)).as("seed %d", seed).isEqualTo(bytes);
      }
    }
  }

  /** Replicas of different releases compare these bytes. */
  @Test
  void theBytesOfGraphsStayTheSame() {
    CRC32C sum = new CRC32C();
    for (int seed = 0; seed < 30; seed++) {
      World world = new World();
      Graphs.change(world, seed, 60);
      sum.update(WORLDS.encode(Value.EMPTY, world).toBytes());
    }
    assertThat(sum.getValue()).isEqualTo(2_036_972_567L);
  }

  private static void keepsItsBytes(List<Vertex> vertices, long seed) {
    Vertex root = new Vertex();
    root.edges.addAll(vertices);
    Value bytes = VERTICES.encode(Value.EMPTY, root);
    assertThat(VERTICES.encode(Value.EMPTY, VERTICES.decode(bytes)))
        .as("seed %d", seed)
        .isEqualTo(bytes);
  }

  @Test
  void regularGraphsOfEqualObjectsHaveOneEncoding() {
    for (long seed = SEED; seed < SEED + RUNS; seed++) {
      Random random = new Random(seed);
      List<Vertex> all = Stream.generate(Vertex::new).limit(2 + random.nextInt(15)).toList();
      for (int degree = random.nextInt(3); degree >= 0; degree--) {
        List<Vertex> targets = new ArrayList<>(all);
        Collections.shuffle(targets, random);
        for (int i = 0; i < all.size(); i++) {
          all.get(i).edges.add(targets.get(i));
          if (seed % 2 == 0) {
            targets.get(i).edges.add(all.get(i));
          }
        }
      }
      keepsItsBytes(all, seed);
    }
  }

  @Search
  @Test
  @Slow
  void aLongDoublyLinkedRingOfEqualObjectsIsRestored() {
    List<Vertex> ring = Stream.generate(Vertex::new).limit(2_000).toList();
    for (int i = 0; i < ring.size(); i++) {
      Vertex next = ring.get((i + 1) % ring.size());
      ring.get(i).edges.add(next);
      next.edges.add(ring.get(i));
    }
    keepsItsBytes(ring, 0);
  }

  record Team(List<Player> players, int points) {
    Team {
      Objects.requireNonNull(players.get(0).zone);
    }
  }

  static final class Player {
    Team team;
    String zone = "north";
  }

  @Test
  void aConstructorInACycleSeesCompleteObjects() {
    Codec teams = CODECS.state(Types.of(Team.class));
    for (int points = 0; points < 2; points++) {
      Team team = new Team(new ArrayList<>(List.of(new Player())), points);
      team.players.get(0).team = team;
      Team restored = (Team) teams.decode(teams.encode(Value.EMPTY, team));
      assertThat(restored.players.get(0).team).isEqualTo(restored);
      assertThat(restored.players.get(0).team.players).isSameAs(restored.players);
      assertThatThrownBy(
              () -> CODECS.message(Types.of(Team.class), "Team").encode(Value.EMPTY, team))
          .hasMessageStartingWith("Team.players.team: the references form a cycle");
    }
  }

  record Squad(List<Team> teams, TreeSet<String> names, int size) {
    Squad {
      if (teams.size() != size || names.size() != size) {
        throw new IllegalArgumentException("incomplete");
      }
    }
  }

  @Search
  @Test
  void aTestInBatchesFindsBrokenElementsAndBlamesNoGap() {
    Player shared = new Player();
    List<Team> teams = new ArrayList<>();
    TreeSet<String> names = new TreeSet<>();
    IntStream.range(0, 20_000)
        .forEach(i -> {
          teams.add(new Team(List.of(i % 2 == 0 ? shared : new Player()), i));
          names.add("name " + i);
        });
    Squad squad = new Squad(teams, names, teams.size());
    Codec squads = CODECS.state(Types.of(Squad.class));
    Runnable test =
        () -> {
          byte[] bytes = squads.encode(Value.EMPTY, squad).toBytes();
          squads.decodeAndDiscard(() -> new ByteArrayInputStream(bytes));
        };
    test.run();
    teams.get(15_001).players.get(0).zone = null;
    assertThatThrownBy(test::run).hasMessageStartingWith("Squad.teams");
  }

  @Test
  void aCodecDoesNotKeepTheFirstStateThatItHasRead() {
    Codec teams = new Codec.Factory(Map.of()).state(Types.of(Team.class));
    Value bytes = teams.encode(Value.EMPTY, new Team(List.of(new Player()), 0));
    WeakReference<Object> read = new WeakReference<>(teams.decode(bytes));
    System.gc();
    assertThat(read.get()).isNull();
    assertThat(teams.decode(bytes)).isNotNull();
  }

  record Loop(Set<Loop> first, Set<Loop> second) {}

  @Test
  void aKeyWhoseHashHasNoEndIsRefused() {
    Loop loop = new Loop(new HashSet<>(), null);
    loop.first.add(loop);
    Codec loops = CODECS.state(Types.of(Loop.class));
    Value bytes = loops.encode(Value.EMPTY, loop);
    assertThatThrownBy(() -> loops.decode(bytes))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageEndingWith("overflows the stack");
  }

  @Test
  void damagedGraphsAreRefusedOrRead() {
    Codec messages = CODECS.message(Types.of(World.class), "World");
    Damage.isHarmless(messages, messages.encode(Value.EMPTY, new World()), SEED, 5 * RUNS);
    for (long seed = SEED; seed < SEED + RUNS / 5; seed++) {
      World world = new World();
      Graphs.change(world, seed, 30);
      Damage.isHarmless(WORLDS, WORLDS.encode(Value.EMPTY, world), seed, 50);
    }
  }
}
