package org.remora.admin.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class TextFormatsTest {
  @Test
  void prometheusTextKeepsNamesAndEscapesLabels() {
    PrometheusText text = new PrometheusText();
    text.gauge("plain", 1);
    text.gauge("height", "channel", Map.of("a\"b\\c\n", 0.5));
    text.type("sent", "counter").sample("sent", new TreeMap<>(Map.of("a", "1", "b", "2")), 3L);
    assertThat(text)
        .hasToString(
            """
        # TYPE plain gauge
        plain 1
        # TYPE height gauge
        height{channel="a\\"b\\\\c\\n"} 0.5
        # TYPE sent counter
        sent{a="1",b="2"} 3
        """);
  }

  @Test
  void jsonHasNestedMapsAndCollections() {
    Map<Integer, Object> fields = Map.of(7, Arrays.asList(1L, null, Map.of("a", true), "\""));
    assertThat(JsonText.line(json -> JsonText.write(fields, json)))
        .isEqualTo("{\"7\":[1,null,{\"a\":true},\"\\\"\"]}\n");
  }
}
