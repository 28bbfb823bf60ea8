package org.remora.testing.edit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.memory.Value;

/** Pins how documents are rewritten, because a printed plan must repeat the same edits. */
class DocumentsTest {
  /** No second column: the bytes are no document. */
  @ParameterizedTest
  @CsvSource({
    "820118ff, 820118ff",
    "821b000000000000000120, 820120",
    "81c24101, 81c24101",
    "81c34101, 81c34101",
    "81c349010000000000000000, 81c349010000000000000000",
    "81c482200f, 81c482200f",
    "82f93e00fa3f800000, 82fa3fc00000fa3f800000",
    "81fb3ff0000000000000, 81fb3ff0000000000000",
    "83f4f6f7, 83f4f6f6",
    "82f0f820, 82101820",
    "824101617a, 824101617a",
    "9f7f61616162ffff, 81626162",
    "bf0102616120ff, a20102616120",
    "a1206161, a1206161",
    "81c101, 8101",
    "8101ff, ",
    "8201, ",
  })
  void cborIsRewrittenAlike(String read, String written) {
    HexFormat hex = HexFormat.of();
    Object document = Documents.CBOR.read(Value.of(hex.parseHex(read)));
    assertThat(document == null ? null : hex.formatHex(Documents.CBOR.write(document).toBytes()))
        .isEqualTo(written);
  }

  @Test
  void jsonIsRewrittenAlike() {
    String read =
        "{\"a/\": [1e2, 0.10, 12345678901234567890, null], \"b\":\"\\u00e9\\ud83d\\ude00\\n\"}";
    assertThat(Documents.JSON.write(Documents.JSON.read(Value.of(read))).asText())
        .isEqualTo("{\"a/\":[100.0,0.1,12345678901234567890,null],\"b\":\"é\\uD83D\\uDE00\\n\"}");
  }
}
