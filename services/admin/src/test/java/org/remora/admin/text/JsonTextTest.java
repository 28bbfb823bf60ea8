package org.remora.admin.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonTextTest {
  @Test
  void everyKindOfValueIsWritten() {
    List<Object> values =
        Arrays.asList(
            null,
            "a/\"",
            true,
            1,
            -2L,
            0.1f,
            Double.NaN,
            new BigDecimal("1.50"),
            new AtomicLong(3),
            new byte[] {1});
    assertThat(JsonText.object(json -> JsonText.write(Map.of("v", values), json)))
        .isEqualTo("{\"v\":[null,\"a/\\\"\",true,1,-2,0.1,\"NaN\",1.50,3,\"AQ==\"]}");
  }

  @Test
  void aPrettyObjectHasALineForEachField() {
    assertThat(JsonText.pretty(json -> JsonText.write(Map.of("v", List.of(1, 2)), json)))
        .isEqualToNormalizingNewlines("{\n  \"v\" : [ 1, 2 ]\n}");
  }

  /** Callers catch only this exception, and the text may come from a liar. */
  @ParameterizedTest
  @ValueSource(strings = {"{", "{\"a\":[", "{\"a\":x}", "{\"a\":99999999999999999999}", "\0"})
  void malformedTextGivesAnIoException(String text) {
    assertThatThrownBy(() -> JsonText.parse(text)).isInstanceOf(IOException.class);
  }
}
