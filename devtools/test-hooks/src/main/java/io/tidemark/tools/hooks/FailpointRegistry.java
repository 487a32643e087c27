package io.tidemark.tools.hooks;

import io.tidemark.common.failpoint.Failpoint;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/** All failpoints, by their gofail names. Thread-safe. */
final class FailpointRegistry {
  private final Map<String, GofailPoint> points = new TreeMap<>();

  /**
   * Creates a registry, and enables no failpoint.
   *
   * @param panic what gofail's {@code panic} action does with its message
   */
  FailpointRegistry(Consumer<String> panic) {
    for (Failpoint failpoint : Failpoint.values()) {
      points.put(failpoint.gofailName(), new GofailPoint(failpoint, panic));
    }
  }

  /**
   * Enables several failpoints, like gofail's {@code GOFAIL_FAILPOINTS}.
   *
   * @param assignments {@code NAME=TERMS[;NAME=TERMS]...}
   * @return the unknown names, which are ignored
   * @throws IllegalArgumentException if the text is malformed
   */
  List<String> setAll(String assignments) {
    List<String> unknown = new ArrayList<>();
    parse(assignments)
        .forEach((name, terms) ->
            find(name).ifPresentOrElse(point -> point.set(terms), () -> unknown.add(name)));
    return unknown;
  }

  /** Splits {@code NAME=TERMS[;NAME=TERMS]...}; throws IllegalArgumentException if malformed. */
  static Map<String, String> parse(String assignments) {
    Map<String, String> termsByName = new LinkedHashMap<>();
    for (String assignment : assignments.split(";", -1)) {
      int equals = assignment.indexOf('=');
      if (equals >= 0) {
        termsByName.put(assignment.substring(0, equals).strip(), assignment.substring(equals + 1));
      } else if (!assignment.isBlank()) {
        throw new IllegalArgumentException("fail to parse failpoint: " + assignment.strip());
      }
    }
    return termsByName;
  }

  Optional<GofailPoint> find(String name) {
    return Optional.ofNullable(points.get(name));
  }

  /**
   * Returns each failpoint's gofail expression, such as {@code sleep(100)}, by name; it is empty
   * for a disabled failpoint.
   */
  Map<String, String> list() {
    Map<String, String> all = new TreeMap<>();
    points.forEach((name, point) -> all.put(name, point.terms()));
    return all;
  }
}
