package io.tidemark.tools.bench;

import io.tidemark.clusterconfig.types.GoDuration;
import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses durations such as {@code 500ms}, {@code 10s} and {@code 2m}. */
public final class DurationConverter implements ITypeConverter<Duration> {
  @Override
  public Duration convert(String value) {
    return GoDuration.parse(value)
        .filter(duration -> !duration.isNegative())
        .orElseThrow(() -> new TypeConversionException("'" + value + "' is not a duration"));
  }
}
