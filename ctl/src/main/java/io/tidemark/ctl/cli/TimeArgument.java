package io.tidemark.ctl.cli;

import io.tidemark.clusterconfig.types.GoDuration;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.Optional;

/** Parses and formats points in time on the command line. Stateless. */
public final class TimeArgument {
  private static final DateTimeFormatter FORMAT =
      new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

  private TimeArgument() {}

  /** Formats milliseconds since the epoch in UTC, such that {@link #parse} accepts the result. */
  public static String format(long timeMillis) {
    return FORMAT.format(Instant.ofEpochMilli(timeMillis));
  }

  /**
   * Parses an RFC 3339 time such as {@code 2026-03-01T09:30:00Z}, or a Go duration such as {@code
   * 10m}, which means that long ago on this machine's clock.
   *
   * @throws CommandException if {@code text} is neither
   */
  public static Instant parse(String text) {
    Optional<Duration> ago = GoDuration.parse(text).filter(duration -> !duration.isNegative());
    if (ago.isPresent()) {
      return Instant.now().minus(ago.get());
    }
    try {
      OffsetDateTime time = OffsetDateTime.parse(text.replace(' ', 'T'));
      if (time.getYear() >= 0 && time.getYear() <= 9999) {
        return time.toInstant();
      }
    } catch (DateTimeParseException e) {
      // Reported below.
    }
    throw CommandException.badArguments(
        "invalid time "
            + GoFormat.quote(text)
            + ": use RFC 3339 with a time zone, such as 2026-03-01T09:30:00Z,"
            + " or a duration ago, such as 10m");
  }
}
