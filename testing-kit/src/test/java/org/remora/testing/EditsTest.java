package org.remora.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.memory.Clock;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.sim.SimWorld;
import org.remora.testing.edit.Encoding;
import org.remora.tests.support.Seeds;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.dataformat.cbor.CBORMapper;

/** The liars that edit messages and permissions, or never stop. */
class EditsTest {
  private static final long DELAY = Clock.DELAY_NANOS;

  record Vote(int from, int round, String value, String signature) {
    static Vote by(ProcessContext process, String value, Form form) {
      Value statement = new Vote(process.self(), 7, value, "").statement();
      return new Vote(
          process.self(), 7, value, form.encoding.of(process.signer().sign(statement)).asText());
    }

    /** No part of the message is signed as it stands. */
    Value statement() {
      return Value.ofWord((value + "/" + round + "/" + from).hashCode());
    }
  }

  record Packet(List<Vote> votes) {}

  /** The formats of a packet. */
  enum Form {
    JSON(Encoding.BASE64),
    CBOR(Encoding.HEX),
    JSON_IN_BASE64(Encoding.UPPER_HEX),
    /** Unreadable without the codec. */
    REVERSED(Encoding.BASE64);

    private static final ObjectMapper TEXT = JsonMapper.builderWithJackson2Defaults().build();
    private static final ObjectMapper BINARY = CBORMapper.builder().configureForJackson2().build();
    final Encoding encoding;

    Form(Encoding encoding) {
      this.encoding = encoding;
    }

    Value write(Packet packet) {
      Value plain = Value.of((this == CBOR ? BINARY : TEXT).writeValueAsBytes(packet));
      return this == JSON_IN_BASE64 ? Encoding.BASE64.of(plain) : reversed(plain);
    }

    Packet read(Value bytes) {
      byte[] plain =
          this == JSON_IN_BASE64
              ? Base64.getDecoder().decode(bytes.toBytes())
              : reversed(bytes).toBytes();
      return (this == CBOR ? BINARY : TEXT).readValue(plain, Packet.class);
    }

    private Value reversed(Value bytes) {
      return this == REVERSED
          ? Value.of(new StringBuilder(bytes.asText()).reverse().toString())
          : bytes;
    }

    List<Vote> signedVotes(ProcessContext process, Value bytes) {
      try {
        return read(bytes).votes.stream()
            .filter(vote ->
                process
                    .signer()
                    .verify(
                        vote.from,
                        vote.statement(),
                        Value.of(
                            encoding == Encoding.BASE64
                                ? Base64.getDecoder().decode(vote.signature)
                                : HexFormat.of().parseHex(vote.signature))))
            .toList();
      } catch (RuntimeException garbage) {
        return List.of();
      }
    }
  }

  private static Plan against(Behaviour liar, long seed) {
    return Plan.of(3, 3, seed).withByzantine(1, liar);
  }

  private static LongStream seeds(int count) {
    return LongStream.range(Seeds.SEED, Seeds.SEED + count);
  }

  @ParameterizedTest
  @EnumSource
  void editedVotesAreSignedButNeverInTheNameOfACorrectProcess(Form form) {
    Set<List<Vote>> accepted = new HashSet<>();
    Trial plain =
        Script.trial(it -> {
          Script.links(it)
              .onReceive((from, bytes) -> accepted.add(form.signedVotes(it.process(), bytes)));
          Script.links(it)
              .broadcast(
                  form.write(
                      new Packet(
                          List.of(Vote.by(it.process(), it.input().value().asText(), form)))));
        });
    Trial trial = form == Form.REVERSED ? plain.codec(form::read, form::write) : plain;

    assertThat(seeds(150).mapToObj(seed -> trial.run(against(Behaviours.EDITS, seed))))
        .allMatch(run -> run.world().audience().thrownBy(1) == null);

    List<Vote> votes = accepted.stream().flatMap(List::stream).toList();
    assertThat(votes).extracting(Vote::round).contains(-1, 6, 8, Integer.MAX_VALUE);
    assertThat(accepted)
        .anyMatch(list -> list.size() == 3 && list.stream().allMatch(vote -> vote.from == 1));
    assertThat(votes)
        .filteredOn(vote -> vote.from != 1)
        .isNotEmpty()
        .allMatch(vote -> vote.round == 7 && vote.value.equals("v" + vote.from));
  }

  @Test
  void aBlankSignatureServesOneMessageOfOneLiar() {
    SimWorld world =
        against(Behaviours.EDITS, 1).withByzantine(2, Behaviours.EDITS).world().build();
    Value blank = world.signatures().blank();
    Signer signer = world.process(3).signer();

    assertThat(signer.verify(3, Value.of("a"), blank)).isFalse();
    assertThat(signer.verify(1, Value.of("a"), blank)).isTrue();
    assertThat(signer.verify(1, Value.of("b"), blank)).isFalse();
    assertThat(signer.verify(2, Value.of("a"), blank)).isFalse();
    assertThat(world.process(2).signer().verify(1, Value.of("a"), blank)).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void aTweakIsSignedInEveryEncoding(Encoding encoding) {
    Set<String> signed = new TreeSet<>();
    Map<Value, String> valid = new HashMap<>();
    Trial trial =
        Script.trial(it -> {
          Script.links(it)
              .onReceive((from, message) -> signed.add(valid.getOrDefault(message, "")));
          Script.links(it).broadcast(signed(it.process(), "round=5;", encoding));
        });
    seeds(20)
        .mapToObj(seed -> against(Behaviours.TWEAKS, seed))
        .forEach(plan -> {
          valid.put(signed(plan.world().build().process(1), "round=6;", encoding), "6");
          trial.run(plan);
        });
    assertThat(signed).contains("6");
  }

  private static Value signed(ProcessContext process, String text, Encoding encoding) {
    return new ValueWriter()
        .putBytes(Value.of(text))
        .putBytes(encoding.of(process.signer().sign(Value.of(text))))
        .toValue();
  }

  @Test
  void aLiarFindsTheOnlyPermissionThatAPolicyAllowsAndUsesItEverywhere() {
    Permission odd = new Permission(ProcessSet.of(3), ProcessSet.of(1, 2), ProcessSet.none());
    Region region =
        Region.of(1, "r", 1, 8, Permission.readOnly(3), (who, old, next) -> next.equals(odd));
    Trial trial =
        Script.trial(
            it ->
                it.process()
                    .clock()
                    .after(
                        100 * DELAY,
                        () ->
                            IntStream.rangeClosed(1, 3)
                                .forEach(m ->
                                    it.process()
                                        .memory(m)
                                        .read(region, 0, (outcome, value) -> it.commit(m, value)))),
            region);

    assertThat(
            seeds(20)
                .mapToObj(seed -> trial.run(against(Behaviours.EDITS, seed)).logs().of(3).values()))
        .anyMatch(read ->
            read.size() == 3 && new HashSet<>(read).size() == 1 && !read.contains(Value.BOTTOM));
  }

  /** A process decides after a timeout. Each message may restart that timer, or be passed on. */
  private static Trial waiting(long timeout, boolean restarts) {
    return Script.trial(
            it -> {
              Supplier<Clock.Timer> arm =
                  () -> it.process().clock().after(timeout, () -> it.decide().accept(Value.EMPTY));
              Clock.Timer[] timer = {arm.get()};
              Set<Value> known = new HashSet<>();
              Script.links(it)
                  .onReceive((from, message) -> {
                    if (restarts) {
                      timer[0].cancel();
                      timer[0] = arm.get();
                    } else if (known.add(message)) {
                      Script.links(it).broadcast(message);
                    }
                  });
              Script.links(it).broadcast(Value.of("hello 7"));
            })
        .require(Requirement.termination())
        .eventsMax(4_000);
  }

  @ParameterizedTest
  @ValueSource(longs = {20, 90, 130, 200, 1_000, 1_000_000})
  void anEndlessLiarBlocksOnlyTheAlgorithmThatWaitsForItsSilence(long delays) {
    List<Plan> plans = seeds(12).mapToObj(seed -> against(Behaviours.ENDLESS, seed)).toList();
    assertThat(plans)
        .anyMatch(plan -> waiting(delays * DELAY, true).counterexample(plan).isPresent());
    assertThat(plans)
        .allMatch(plan -> waiting(delays * DELAY, false).counterexample(plan).isEmpty());
  }

  @Test
  void anEndlessLiarThatSpeedsUpLeavesTheAlgorithmItsTime() {
    Trial trial =
        Script.trial(
                it -> {
                  Clock clock = it.process().clock();
                  Script.links(it).broadcast(Value.of("ping 1"));
                  Script.links(it)
                      .onReceive((from, message) -> {
                        if (from == 1
                            && message.asText().startsWith("ping")
                            && clock.now() > 9_000 * DELAY) {
                          Script.links(it).send(1, Value.of("pong"));
                        }
                      });
                  decideAfter(12, it);
                })
            .require(Requirement.termination());
    assertThat(seeds(12).mapToObj(seed -> against(Behaviours.ENDLESS, seed)))
        .allMatch(plan -> trial.counterexample(plan).isEmpty());
  }

  private static void decideAfter(int timers, Participant it) {
    it.process()
        .clock()
        .after(
            1_000 * DELAY,
            timers == 1
                ? () -> it.decide().accept(Value.EMPTY)
                : () -> decideAfter(timers - 1, it));
  }

  @Test
  void copiesThatMultiplyTheirTasksLeaveEventsForTheCorrectProcesses() {
    Trial trial =
        Script.trial(it -> {
          it.process().clock().after(DELAY, () -> it.decide().accept(Value.EMPTY));
          if (it.process().self() == 1) {
            multiply(it.process());
          }
        });
    assertThat(trial.run(against(Behaviours.TWINS, 1)).end()).isEqualTo(SimWorld.End.DONE);
  }

  private static void multiply(ProcessContext process) {
    IntStream.range(0, 10).forEach(i -> process.execute(() -> multiply(process)));
  }
}
