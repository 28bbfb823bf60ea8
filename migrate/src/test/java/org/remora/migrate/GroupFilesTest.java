package org.remora.migrate;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.composer.Composer;
import org.snakeyaml.engine.v2.constructor.StandardConstructor;
import org.snakeyaml.engine.v2.parser.ParserImpl;
import org.snakeyaml.engine.v2.scanner.StreamReader;

class GroupFilesTest {
  private static final LoadSettings SETTINGS = LoadSettings.builder().build();

  private final List<String> ignored = new ArrayList<>();

  private String upgraded(String text) {
    var file =
        new Composer(SETTINGS, new ParserImpl(SETTINGS, new StreamReader(SETTINGS, text)))
            .getSingleNode();
    GroupFiles.upgrade(file.orElseThrow(), ignored::add);
    return String.valueOf(new StandardConstructor(SETTINGS).constructSingleDocument(file));
  }

  @Test
  void theKeysThatInitWroteGoInSilence() {
    assertThat(upgraded("hide-sessions: true\nid: a\nbyzantine: {signed-notes: true, run: b}"))
        .isEqualTo("{id=a, byzantine={run=b}}");
    assertThat(ignored).isEmpty();
  }

  @Test
  void aKeyThatAskedForLessProtectionIsNamed() {
    assertThat(upgraded("hide-sessions: false\nbyzantine: {signed-notes: false}"))
        .isEqualTo("{byzantine={}}");
    assertThat(ignored)
        .satisfiesExactly(
            first -> assertThat(first).contains("'hide-sessions'", "--four-letter-commands"),
            second -> assertThat(second).contains("'signed-notes'"));
  }

  @Test
  void aKeyInTheWrongSectionIsLeftForTheParserToRefuse() {
    assertThat(upgraded("signed-notes: true\nlog: {hide-sessions: true}"))
        .isEqualTo("{signed-notes=true, log={hide-sessions=true}}");
  }
}
