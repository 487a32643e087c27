package io.tidemark.tools.report;

import com.google.gson.stream.JsonWriter;
import io.tidemark.common.json.JsonText;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.List;
import java.util.Map;

/** Encodes maps, lists, strings, numbers and booleans as single-line JSON, in iteration order. */
public final class ReportJson {
  private ReportJson() {}

  public static String encode(Object value) {
    return JsonText.of(json -> write(json, value));
  }

  /** Rounds half up and strips trailing zeros. NaN and infinity become 0. */
  public static BigDecimal round(double value, int fractionDigits) {
    if (!Double.isFinite(value)) {
      return BigDecimal.ZERO;
    }
    BigDecimal rounded =
        BigDecimal.valueOf(value)
            .setScale(fractionDigits, RoundingMode.HALF_UP)
            .stripTrailingZeros();
    return rounded.scale() < 0 ? rounded.setScale(0) : rounded;
  }

  private static void write(JsonWriter json, Object value) throws IOException {
    if (value instanceof Map<?, ?> map) {
      json.beginObject();
      for (Map.Entry<?, ?> entry : map.entrySet()) {
        write(json.name(entry.getKey().toString()), entry.getValue());
      }
      json.endObject();
    } else if (value instanceof List<?> list) {
      json.beginArray();
      for (Object element : list) {
        write(json, element);
      }
      json.endArray();
    } else if (value instanceof BigDecimal decimal) {
      json.jsonValue(decimal.toPlainString());
    } else if (value instanceof Number || value instanceof Boolean) {
      json.jsonValue(value.toString());
    } else {
      json.value(value.toString());
    }
  }
}
