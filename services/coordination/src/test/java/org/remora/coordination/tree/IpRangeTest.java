package org.remora.coordination.tree;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class IpRangeTest {
  @ParameterizedTest
  @CsvSource({
    "10.1.2.3, 10.1.2.3, true",
    "10.1.2.3, 10.1.2.4, false",
    "10.1.0.0/16, 10.1.255.4, true",
    "10.1.0.0/16, 10.2.0.0, false",
    "10.1.2.0/23, 10.1.3.9, true",
    "10.1.2.0/23, 10.1.4.0, false",
    "0.0.0.0/0, 1.2.3.4, true",
    "::1, 0:0:0:0:0:0:0:1, true",
    "fe80::/10, fe80:0:0:0:0:0:0:1%eth0, true",
    "fe80::/10, 10.1.2.3, false"
  })
  void matches(String range, String address, boolean matches) {
    assertThat(IpRange.isValid(range)).isTrue();
    assertThat(IpRange.matches(range, address)).isEqualTo(matches);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "host", "1.2.3", "1.2.3.256", "1.2.3.4/33", "1.2.3.4/", "::1/129"})
  void refuses(String range) {
    assertThat(IpRange.isValid(range)).isFalse();
    assertThat(IpRange.matches(range, "1.2.3.4")).isFalse();
  }
}
