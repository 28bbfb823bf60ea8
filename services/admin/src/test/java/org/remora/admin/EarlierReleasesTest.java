package org.remora.admin;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EarlierReleasesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"replica":1}                        | {"replica":1,"release":"0.3 or earlier"}
          {"replica":1,"followsMachines":true} | {"replica":1,"followsMachines":true,"release":"0.4"}
          {"replica":1,"release":"0.5.0"}      | {"replica":1,"release":"0.5.0"}
          {"replica":1,                        | {"replica":1,
          []                                   | []
          """)
  void aStatusWithoutAReleaseGetsOne(String sent, String shown) {
    assertThat(EarlierReleases.withRelease(sent)).isEqualTo(shown);
  }
}
