package io.tidemark.tools.bench.report;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ReportJsonTest {
  @Test
  void writesNestedValuesInTheirOrder() {
    Map<String, Object> map = new LinkedHashMap<>();
    map.put("z", 1L);
    map.put("a", List.of(true, "x", Map.of()));
    map.put("d", ReportJson.round(1250000, 1));
    assertEquals("{\"z\":1,\"a\":[true,\"x\",{}],\"d\":1250000}", ReportJson.encode(map));
  }

  @Test
  void escapesSpecialCharacters() {
    assertEquals("\"q\\\" b\\\\ n\\n é\"", ReportJson.encode("q\" b\\ n\n é"));
  }

  @Test
  void roundsHalfUpWithoutTrailingZeros() {
    assertEquals("0.001", ReportJson.round(0.0005, 3).toPlainString());
    assertEquals("2", ReportJson.round(1.9996, 3).toPlainString());
    assertEquals("1000", ReportJson.round(1000, 3).toPlainString());
    assertEquals("-1.5", ReportJson.round(-1.5, 1).toPlainString());
    assertEquals("0", ReportJson.round(Double.NaN, 3).toPlainString());
    assertEquals("0", ReportJson.round(1.0 / 0.0, 3).toPlainString());
  }
}
