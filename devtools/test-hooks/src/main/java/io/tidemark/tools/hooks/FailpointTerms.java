package io.tidemark.tools.hooks;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The actions of a failpoint in gofail's syntax: one or more terms {@code
 * [CHANCE%][COUNT*]KIND[(VALUE)]}, joined by {@code ->}. The kinds are {@code off}, {@code
 * sleep(MILLIS)}, {@code sleep("DURATION")}, {@code return("TEXT")}, {@code panic} and {@code
 * print}. A term is skipped once its count is exhausted. Thread-safe.
 */
final class FailpointTerms {
  private static final Pattern TERM =
      Pattern.compile("(?:([0-9.]+)%)?(?:(\\d+)\\*)?(off|sleep|return|panic|print)(?:\\((.*)\\))?");

  private static final Pattern DURATION = Pattern.compile("([0-9.]+)(ms|s|us|m)");

  enum Kind {
    OFF,
    SLEEP,
    RETURN,
    PANIC,
    PRINT
  }

  /**
   * What a failpoint does when it is hit; {@code value} is the action's argument, and {@code time}
   * the duration of a {@code sleep}.
   */
  record Effect(Kind kind, Duration time, String value) {
    static final Effect NONE = new Effect(Kind.OFF, Duration.ZERO, "");
  }

  private record Term(double probability, AtomicLong remaining, Effect effect) {}

  private final String text;
  private final List<Term> terms = new ArrayList<>();
  private final Random random = new Random();

  private FailpointTerms(String text) {
    this.text = text;
  }

  /**
   * Parses a gofail expression, such as {@code 2*sleep(100)->panic}.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  static FailpointTerms parse(String text) {
    FailpointTerms all = new FailpointTerms(text.strip());
    for (String part : all.text.split("->", -1)) {
      Matcher term = TERM.matcher(part.strip());
      if (!term.matches()) {
        throw new IllegalArgumentException("failpoint: could not parse terms: " + text.strip());
      }
      double probability = term.group(1) == null ? 1 : Double.parseDouble(term.group(1)) / 100;
      long count = term.group(2) == null ? Long.MAX_VALUE : Long.parseLong(term.group(2));
      String value = term.group(4) == null ? "" : term.group(4).replace("\"", "");
      all.terms.add(new Term(probability, new AtomicLong(count), effect(term.group(3), value)));
    }
    return all;
  }

  private static Effect effect(String kind, String value) {
    Kind parsed = Kind.valueOf(kind.toUpperCase(Locale.ROOT));
    return new Effect(parsed, parsed == Kind.SLEEP ? duration(value) : Duration.ZERO, value);
  }

  private static Duration duration(String value) {
    Matcher match = DURATION.matcher(value);
    if (value.matches("\\d+")) {
      return Duration.ofMillis(Long.parseLong(value));
    }
    if (!match.matches()) {
      throw new IllegalArgumentException("failpoint: could not parse a duration: " + value);
    }
    double number = Double.parseDouble(match.group(1));
    double nanos =
        switch (match.group(2)) {
          case "us" -> number * 1e3;
          case "ms" -> number * 1e6;
          case "s" -> number * 1e9;
          default -> number * 60e9;
        };
    return Duration.ofNanos((long) nanos);
  }

  /**
   * Returns the action for one hit of the failpoint and counts it as used. For example, {@code
   * 2*sleep(100)->panic} yields {@code sleep} twice and then {@code panic}.
   */
  Effect next() {
    for (Term term : terms) {
      if (term.probability < 1 && random.nextDouble() >= term.probability) {
        continue;
      }
      if (term.remaining.get() == Long.MAX_VALUE
          || term.remaining.getAndUpdate(n -> Math.max(0, n - 1)) > 0) {
        return term.effect;
      }
    }
    return Effect.NONE;
  }

  /** Returns the gofail expression that was parsed. */
  @Override
  public String toString() {
    return text;
  }
}
