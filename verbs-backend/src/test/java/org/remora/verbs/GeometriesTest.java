package org.remora.verbs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.remora.tests.support.Seeds;

class GeometriesTest {
  @Test
  void itBehavesLikeAMap() {
    SplittableRandom random = new SplittableRandom(Seeds.SEED);
    Geometries geometries = new Geometries();
    Map<Integer, Geometry> expected = new HashMap<>();
    for (int i = 0; i < 100; i++) {
      Geometry geometry = Geometry.none(random.nextInt(50));
      geometries.put(geometry);
      expected.put(geometry.region(), geometry);
      for (int region = 0; region < 50; region++) {
        assertThat(geometries.get(region)).isSameAs(expected.get(region));
      }
    }
  }

  @Test
  void aHostCannotFillItUnasked() {
    Geometries geometries = new Geometries();
    for (int region = 0; region <= Geometries.UNASKED_MAX; region++) {
      geometries.told(Geometry.none(region), false);
    }
    assertThat(geometries.get(Geometries.UNASKED_MAX)).isNull();
    geometries.told(Geometry.none(Geometries.UNASKED_MAX), true);
    assertThat(geometries.get(Geometries.UNASKED_MAX)).isNotNull();
  }
}
