package org.remora.verbs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.verbs.nic.Device;

class ReadinessTest {
  private static boolean isUp(boolean active, boolean ethernet, String... addresses) {
    Device.Port port = new Device.Port(1, active, ethernet, 4096, 1 << 30, List.of(addresses));
    return Readiness.isUp(new Device("card", 1, 1, 1, 16, true, true, List.of(port)));
  }

  @Test
  void onlyEthernetNeedsAnAddressOnTheCard() {
    assertThat(isUp(true, true, "fe80:0:0:0:1:2:3:4", "::ffff:10.0.0.1")).isTrue();
    assertThat(isUp(true, true, "fe80:0:0:0:1:2:3:4")).isFalse();
    assertThat(isUp(true, false, "fe80:0:0:0:1:2:3:4")).isTrue();
    assertThat(isUp(false, false, "fe80:0:0:0:1:2:3:4")).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"1: CA, 0x15b3, ''", "4: RNIC, 0x8086, iWARP", "7: unspecified, 0x1d0f, EFA"})
  void anUnsuitableCardIsNamed(String type, String vendor, String named, @TempDir Path card)
      throws IOException {
    Files.writeString(card.resolve("node_type"), type + "\n");
    Files.writeString(Files.createDirectory(card.resolve("device")).resolve("vendor"), vendor);
    String what = Readiness.unsuitable(card).map(Readiness.Problem::what).orElse("");
    assertThat(what).contains(named);
    assertThat(what.isEmpty()).isEqualTo(named.isEmpty());
  }

  @Test
  void theAddressOfAnInfiniBandCardIsThatOfItsInterface(@TempDir Path card) throws IOException {
    assertThat(Readiness.addressOverInfiniBand(card)).isEmpty();
    InetAddress address = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
    String name = NetworkInterface.getByInetAddress(address).getName();
    Files.createDirectories(card.resolve("device/net").resolve(name));
    assertThat(Readiness.addressOverInfiniBand(card)).contains(address);
  }

  @Test
  void aLimitThatNoDefaultLogFitsIntoIsNamed() {
    assertThat(new Readiness(List.of(), 100L << 20, List.of()).advice().toString())
        .contains("100 MiB, too little");
    assertThat(new Readiness(List.of(), -1, List.of()).advice()).isEmpty();
  }
}
