package io.tidemark.tools.report;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class TimeChartTest {
  @Test
  void axisUsesRoundStepsAndCoversMaximum() {
    assertEquals(List.of("0", "0.001"), labels(0));
    assertEquals(List.of("0", "0.1", "0.2", "0.3", "0.4"), labels(0.37));
    assertEquals(List.of("0", "1", "2", "3", "4", "5", "6"), labels(6));
    assertEquals(List.of("0", "2", "4", "6", "8"), labels(6.01));
    assertEquals(List.of("0", "500000", "1000000", "1500000"), labels(1_250_000));
  }

  private static List<String> labels(double max) {
    TimeChart.Axis axis = TimeChart.Axis.upTo(max);
    return IntStream.rangeClosed(0, axis.steps()).mapToObj(axis::label).toList();
  }

  @Test
  void plotsSingleIntervalWithLabeledAxes() {
    TimeChart chart = new TimeChart(1);
    chart.plot("p99", new double[] {1}, List.of(new TimeChart.Series("blue", new double[] {15})));
    String svg = chart.render();
    assertEquals(
        List.of("p99", "0 s", "0.2 s", "0.4 s", "0.6 s", "0.8 s", "1 s", "0", "5", "10", "15"),
        findAll(">([^<]*)</text>", svg));
    assertEquals(List.of("cx='1170' cy='60'"), findAll("<circle (.*?) r=", svg));
  }

  private static List<String> findAll(String pattern, String svg) {
    return Pattern.compile(pattern).matcher(svg).results().map(each -> each.group(1)).toList();
  }
}
