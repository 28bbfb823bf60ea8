package org.remora.memory.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.remora.tests.support.Await.await;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class NamedAddressTest {
  private final Semaphore answers = new Semaphore(0);
  private final AtomicInteger lookups = new AtomicInteger();

  /** The last byte of the member's address; 0 while its name is unknown. */
  private volatile int at;

  private InetAddress resolve(String name) throws UnknownHostException {
    lookups.incrementAndGet();
    answers.acquireUninterruptibly();
    int now = at;
    if (now == 0) {
      throw new UnknownHostException(name);
    }
    return InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) now});
  }

  private NamedAddress address(String host) {
    return NamedAddress.of(InetSocketAddress.createUnresolved(host, 7200), this::resolve);
  }

  private static String use(NamedAddress address) {
    try {
      return address.get().getAddress().getHostAddress();
    } catch (UnknownHostException e) {
      return String.valueOf(e.getMessage());
    }
  }

  private static void awaitResult(NamedAddress address, String result) {
    await(result).until(() -> use(address), result::equals);
  }

  @Test
  void followsAMemberThatMovesAndOutlivesTheNameServer() throws Exception {
    NamedAddress address = address("member");
    for (int i = 0; i < 10; i++) {
      assertThatThrownBy(address::get).hasMessage("the name server has not answered for member");
    }
    assertThat(lookups).hasValueLessThanOrEqualTo(1);
    answers.release(1_000_000);
    awaitResult(address, "the name member is unknown");
    at = 1;
    awaitResult(address, "127.0.0.1");
    at = 2;
    awaitResult(address, "127.0.0.2");
    at = 0;
    int before = lookups.get();
    await("three failed lookups")
        .until(() -> {
          assertThat(use(address)).isEqualTo("127.0.0.2");
          return lookups.get() >= before + 3;
        });
  }

  @Test
  void anAttemptLearnsThatTheNameHasMoved() {
    answers.release(1_000_000);
    at = 1;
    NamedAddress address = address("member");
    awaitResult(address, "127.0.0.1");
    int before = lookups.get();
    await("two further lookups")
        .until(() -> {
          assertThat(address.hasMoved()).isFalse();
          return lookups.get() >= before + 2;
        });
    at = 2;
    await("the move").until(address::hasMoved);
    assertThat(use(address)).isEqualTo("127.0.0.2");
    assertThat(address.hasMoved()).isFalse();
  }

  @Test
  void eachPeriodAsksForAnotherSpelling() throws Exception {
    Set<String> asked = new HashSet<>();
    NamedAddress.Resolver system =
        name -> {
          asked.add(name);
          return InetAddress.getLoopbackAddress();
        };
    for (long period = -60; period < 60; period++) {
      var _ = NamedAddress.resolveAnew(system, "shop-1.Example", period);
    }
    assertThat(asked).hasSize(120).allMatch("shop-1.example"::equalsIgnoreCase);
  }

  @Test
  void aSourceThatMindsTheCaseGetsTheNameAsGiven() throws Exception {
    NamedAddress.Resolver strict =
        name -> {
          if (!name.equals("member")) {
            throw new UnknownHostException(name);
          }
          return InetAddress.getLoopbackAddress();
        };
    assertThat(NamedAddress.resolveAnew(strict, "member", 5).isLoopbackAddress()).isTrue();
    assertThatThrownBy(() -> NamedAddress.resolveAnew(strict, "other", 5)).hasMessage("other");
  }

  @Test
  void aNumericAddressNeedsNoLookup() {
    assertThat(use(address("127.0.0.9"))).isEqualTo("127.0.0.9");
    assertThat(use(address("::1"))).isEqualTo("0:0:0:0:0:0:0:1");
    assertThat(lookups).hasValue(0);
  }

  @Test
  void aWrongSourceCannotHideAMember() throws Exception {
    InetAddress right = InetAddress.getByAddress(new byte[] {127, 0, 0, 2});
    InetAddress wrong = InetAddress.getByAddress(new byte[] {127, 0, 0, 3});
    NamedAddress address =
        NamedAddress.of(InetSocketAddress.createUnresolved("member", 1), name -> right);
    await("the first lookup").until(() -> catchThrowable(address::get) == null);
    assertThat(address.learn(right)).isFalse();
    assertThat(address.learn(wrong)).isTrue();
    assertThat(address.get().getAddress()).isEqualTo(wrong);
    assertThat(address.get().getAddress()).isEqualTo(right);
    address.reached();
    assertThat(address.learn(wrong)).isFalse();
    assertThat(List.of(address.get(), address.get())).containsOnly(new InetSocketAddress(right, 1));
    assertThat(NamedAddress.of(new InetSocketAddress(right, 1)).learn(wrong)).isFalse();
  }

  @Test
  void aProcessMovesOnlyTheMemoriesOfItsOwnMachine() {
    List<String> processes = List.of("a", "b", "b");
    List<String> memories = List.of("c", "A", "b");
    assertThat(NamedAddress.memoriesBeside(1, processes, memories, host -> host))
        .containsExactly(2);
    assertThat(NamedAddress.memoriesBeside(2, processes, memories, host -> host)).isEmpty();
  }
}
