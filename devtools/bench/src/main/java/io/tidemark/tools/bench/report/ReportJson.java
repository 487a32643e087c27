package io.tidemark.tools.bench.report;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import java.math.BigDecimal;
import java.math.RoundingMode;

/** Encodes maps, lists, strings, numbers and booleans as single-line JSON, in iteration order. */
public final class ReportJson {
  private static final Gson GSON =
      new GsonBuilder().disableHtmlEscaping().serializeSpecialFloatingPointValues().create();

  private ReportJson() {}

  public static String encode(Object value) {
    return GSON.toJson(value);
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
}
