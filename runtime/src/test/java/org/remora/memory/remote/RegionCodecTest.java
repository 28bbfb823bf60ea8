package org.remora.memory.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.memory.LegalChange;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Permission;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/** Tests both wire encodings of regions, including compatibility with release 0.1. */
final class RegionCodecTest {
  private static final Region REGION =
      Region.of(
          7,
          "ab",
          4,
          72,
          new Permission(ProcessSet.of(1, 65), ProcessSet.none(), ProcessSet.of(2)),
          new LegalChange.SoleWriterForOneself(3));
  private static final String HEADER = "00000007" + "00000004" + "00000048" + "00";

  private static String hex(Value value) {
    return HexFormat.of().formatHex(value.toBytes());
  }

  @Test
  void regionsOverSocketsAndInJournalsKeepTheirLayout() {
    assertThat(hex(RegionCodec.BITS.encode(REGION)))
        .isEqualTo(
            HEADER
                + "02"
                + "0000000000000002"
                + "0000000000000002"
                + "00"
                + "01"
                + "0000000000000004"
                + "01"
                + "00000003"
                + "00000002"
                + "6162");
  }

  @Test
  void regionsOverRdmaKeepTheirLayout() {
    assertThat(hex(RegionCodec.LISTS.encode(REGION)))
        .isEqualTo(
            HEADER
                + "01"
                + "00000003"
                + "02"
                + "6162"
                + "00000002"
                + "00000001"
                + "00000041"
                + "00000000"
                + "00000001"
                + "00000002");
  }

  @ParameterizedTest
  @EnumSource
  void decodingGivesTheRegionOrRefusesIt(RegionCodec layout) {
    Value bytes = layout.encode(REGION);
    Region back = layout.decodeRegion(bytes, 65);
    assertThat(layout.encode(back)).isEqualTo(bytes);
    assertThat(back.initial()).isEqualTo(REGION.initial());
    assertThat(back.legalChange()).isEqualTo(REGION.legalChange());
    assertThat(back.name()).isEqualTo("ab");

    assertThatThrownBy(() -> layout.decodeRegion(bytes, 64))
        .isInstanceOf(MalformedValueException.class)
        .hasMessage("a permission names process 65, which is not in 1..64");
    for (int length = 0; length < bytes.length(); length++) {
      Value cut = bytes.slice(0, length);
      assertThatThrownBy(() -> layout.decodeRegion(cut, 65))
          .isInstanceOf(MalformedValueException.class);
    }
    byte[] longer = new byte[bytes.length() + 1];
    bytes.copyTo(longer, 0);
    assertThatThrownBy(() -> layout.decodeRegion(Value.of(longer), 65))
        .isInstanceOf(MalformedValueException.class);
  }

  @ParameterizedTest
  @EnumSource
  void everyPolicyThatALayoutCarriesComesBack(RegionCodec layout) {
    for (LegalChange policy :
        List.of(
            LegalChange.NEVER,
            new LegalChange.SoleWriterForOneself(2),
            new LegalChange.RevokeOnly(2))) {
      Region region = Region.of(1, "r", 1, 8, Permission.open(2), policy);
      assertThat(layout.decodeRegion(layout.encode(region), 2).legalChange()).isEqualTo(policy);
    }
    Region own = Region.of(1, "own", 1, 8, Permission.open(1), (who, now, wanted) -> true);
    assertThatThrownBy(() -> layout.encode(own)).hasMessageContaining("policy");
  }

  @Test
  void overRdmaOnlySetsThatFitIntoNoMessageAreRanges() {
    Value range = RegionCodec.LISTS.encode(Permission.open(1_024));
    assertThat(hex(range)).isEqualTo("00000000" + "00000000" + "fffffc00");
    assertThat(RegionCodec.LISTS.decodePermission(range, 1_024)).isEqualTo(Permission.open(1_024));
    assertThatThrownBy(() -> RegionCodec.LISTS.decodePermission(range, 1_023))
        .isInstanceOf(MalformedValueException.class);
    assertThat(RegionCodec.LISTS.encode(Permission.open(1_023)).length()).isEqualTo(4 * 1_026);
    for (int size : new int[] {-1, -1_023, -4_096, Integer.MIN_VALUE}) {
      Value invalid = new ValueWriter(12).putInt(0).putInt(0).putInt(size).toValue();
      assertThatThrownBy(() -> RegionCodec.LISTS.decodePermission(invalid, 65_535))
          .isInstanceOf(MalformedValueException.class);
    }
  }

  @Test
  void bothLayoutsHaveFences() {
    Region fenced = Region.fenced(1, "fenced", 3, 1, 3, 8);
    assertThat(RegionCodec.BITS.decodeRegion(RegionCodec.BITS.encode(fenced), 3).legalChange())
        .isEqualTo(fenced.legalChange());
    assertThat(RegionCodec.LISTS.decodeRegion(RegionCodec.LISTS.encode(fenced), 3).legalChange())
        .isEqualTo(fenced.legalChange());
  }
}
