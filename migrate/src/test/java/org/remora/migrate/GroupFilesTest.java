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

  private Founding founding = Founding.UNSTATED;

  private String upgraded(String text) {
    var file =
        new Composer(SETTINGS, new ParserImpl(SETTINGS, new StreamReader(SETTINGS, text)))
            .getSingleNode();
    founding = GroupFiles.upgrade(file.orElseThrow(), ignored::add);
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
  void aGroupKeepsTheFoundingThatItsFileStates() {
    assertThat(upgraded("byzantine: {features: 'a, b', limit-servers: false, run: c}"))
        .isEqualTo("{byzantine={run=c}}");
    for (int format = 1; format <= 2; format++) {
      assertThat(founding.features(format, List.of("today"))).containsExactly("a", "b");
      assertThat(founding.limitsServers(format)).isFalse();
    }
  }

  @Test
  void missingKeysMeanWhatTheyDidAtTheFounding() {
    upgraded("byzantine: {run: c}");
    assertThat(founding.features(1, List.of("today"))).isEmpty();
    assertThat(founding.limitsServers(1)).isFalse();
    assertThat(founding.features(2, List.of("today"))).containsExactly("today");
    assertThat(founding.limitsServers(2)).isTrue();
  }

  @Test
  void aKeyInTheWrongSectionIsLeftForTheParserToRefuse() {
    assertThat(upgraded("signed-notes: true\nlog: {hide-sessions: true}"))
        .isEqualTo("{signed-notes=true, log={hide-sessions=true}}");
  }
}
