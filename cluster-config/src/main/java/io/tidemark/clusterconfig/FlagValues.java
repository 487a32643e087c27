package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.types.GoBool;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.clusterconfig.types.GoInteger;
import io.tidemark.clusterconfig.types.Redaction;
import io.tidemark.clusterconfig.types.Urls;
import java.math.BigInteger;
import java.net.URI;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The effective flag values from all sources, with typed accessors. If a value does not parse, the
 * accessor records an error and returns the flag's default, so that one run reports all errors.
 * Confined to the startup thread.
 */
final class FlagValues {
  private final Map<String, Assignment> assignments = new LinkedHashMap<>();
  private final List<String> errors = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private final List<String> hints = new ArrayList<>();
  private boolean fromFile;

  /**
   * A value set by the user.
   *
   * @param source the flag, environment variable or file key that set it, for error messages
   * @param items the items of a YAML list, which may contain commas; null for any other value
   */
  private record Assignment(String value, String source, @Nullable List<String> items) {}

  /** Returns the errors followed by the hints, or an empty list if there are no errors. */
  List<String> errors() {
    return errors.isEmpty() ? List.of() : concat(errors, hints);
  }

  List<String> warnings() {
    return errors.isEmpty() ? concat(warnings, hints) : warnings;
  }

  private static List<String> concat(List<String> first, List<String> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  void addError(String text) {
    errors.add(Redaction.urls(text));
  }

  void addWarning(String text) {
    warnings.add(Redaction.urls(text));
  }

  /**
   * Records a finding that is harmless by itself but may explain an error, such as a misspelled
   * key. Hints are reported with the errors if there are any, and as warnings otherwise.
   */
  void addHint(String text) {
    hints.add(Redaction.urls(text));
  }

  void assign(String name, String value, String source) {
    assign(name, value, source, null);
  }

  void assignList(String name, List<String> items, String source) {
    assign(name, String.join(",", items), source, items);
  }

  private void assign(String name, String value, String source, @Nullable List<String> items) {
    boolean isDefault = value.isBlank() && flag(name).isEmptyTheDefault();
    assignments.put(name, new Assignment(isDefault ? defaultOf(name) : value, source, items));
  }

  void unset(String name) {
    assignments.remove(name);
  }

  /**
   * Rejects values with U+FFFD, which the JVM puts in place of undecodable bytes in arguments and
   * environment variables: they are not what the user gave.
   */
  void rejectUndecodableValues() {
    assignments.forEach((name, assignment) -> {
      if (assignment.value().indexOf('\uFFFD') >= 0) {
        addInvalidValue(
            name, "not valid UTF-8, or the JVM's locale is not UTF-8 (set LC_ALL=C.UTF-8)");
      }
    });
  }

  /**
   * Reads settings that have no effect on this start. If they are invalid, records the errors as
   * warnings and returns null.
   */
  <T> @Nullable T readUnused(String reason, Supplier<@Nullable T> reader) {
    int before = errors.size();
    T settings = reader.get();
    List<String> added = errors.subList(before, errors.size());
    if (added.isEmpty()) {
      return settings;
    }
    added.forEach(error -> addWarning("ignored, as " + reason + ": " + error));
    added.clear();
    return null;
  }

  /**
   * Records that the values come from {@code --config-file}. As in etcd, some checks are then
   * skipped, such as requiring {@code --advertise-client-urls}.
   */
  void setFromFile() {
    fromFile = true;
  }

  boolean isFromFile() {
    return fromFile;
  }

  boolean isSet(String name) {
    return assignments.containsKey(name);
  }

  /** Returns the source of a flag's value, or the flag itself if it is not set. */
  String source(String name) {
    Assignment assignment = assignments.get(name);
    return assignment == null ? "flag -" + name : assignment.source();
  }

  boolean differsFromDefault(String name) {
    return !string(name).equals(defaultOf(name));
  }

  String string(String name) {
    Assignment assignment = assignments.get(name);
    return assignment == null ? defaultOf(name) : assignment.value();
  }

  @Nullable Path path(String name) {
    return path(name, string(name));
  }

  /** Parses a path derived from the flag's value. Returns null if it is empty or invalid. */
  @Nullable Path path(String name, String text) {
    if (text.isEmpty()) {
      return null;
    }
    if (text.contains("PRIVATE KEY-----")) {
      // Every later message about the file would repeat the key.
      addError(source(name) + " holds a private key; save it in a file, and give the file's path");
      return null;
    }
    try {
      return Path.of(text);
    } catch (InvalidPathException e) {
      addInvalidValue(name, e.getReason());
      return null;
    }
  }

  boolean bool(String name) {
    Optional<Boolean> value = GoBool.parse(string(name));
    if (value.isEmpty()) {
      addInvalidValue(name, "parse error");
    }
    return value.orElseGet(() -> Boolean.parseBoolean(defaultOf(name)));
  }

  int intInRange(String name, int min, int max) {
    return (int) longInRange(name, min, max);
  }

  long longInRange(String name, long min, long max) {
    BigInteger value = GoInteger.parse(string(name)).orElse(null);
    if (value == null) {
      addInvalidValue(name, "parse error; give a whole number without a unit");
      value = new BigInteger(defaultOf(name));
    }
    if (value.bitLength() < Long.SIZE && value.longValue() >= min && value.longValue() <= max) {
      return value.longValue();
    }
    addInvalidValue(name, "value out of range [" + min + ", " + max + "]");
    return Long.parseLong(defaultOf(name));
  }

  /** Returns a non-negative integer value, clamped to {@code max}. */
  long cappedAt(String name, long max) {
    BigInteger value = GoInteger.parse(string(name)).orElse(BigInteger.ZERO);
    return value.compareTo(BigInteger.valueOf(max)) > 0 ? max : longInRange(name, 0, max);
  }

  /** Like {@link #cappedAt}, for a flag where 0 selects the default. */
  long cappedOrDefault(String name, long max) {
    long value = cappedAt(name, max);
    return value == 0 ? Long.parseLong(defaultOf(name)) : value;
  }

  /** Returns a duration value. As in etcd, a negative duration is treated as zero. */
  Duration duration(String name) {
    Optional<Duration> value = GoDuration.parse(string(name));
    if (value.isEmpty()) {
      addInvalidValue(name, "parse error");
      return defaultDuration(name);
    }
    return value.get().isNegative() ? Duration.ZERO : value.get();
  }

  /** Like {@link #duration}, for a flag where zero selects the default. */
  Duration durationOrDefault(String name) {
    Duration value = duration(name);
    return value.isZero() ? defaultDuration(name) : value;
  }

  private static Duration defaultDuration(String name) {
    return GoDuration.parse(defaultOf(name)).orElseThrow();
  }

  /** Returns the non-empty items of a YAML list, or the trimmed ones of a comma-separated value. */
  List<String> list(String name) {
    Assignment assignment = assignments.get(name);
    List<String> listed = assignment == null ? null : assignment.items();
    Stream<String> items =
        listed == null
            ? Arrays.stream(string(name).split(",", -1)).map(String::trim)
            : listed.stream();
    return items.filter(item -> !item.isEmpty()).toList();
  }

  List<URI> urls(String name) {
    List<String> urlErrors = new ArrayList<>();
    List<URI> urls = Urls.parse(string(name), urlErrors);
    urlErrors.forEach(error -> addInvalidValue(name, error));
    return urls;
  }

  /** Like {@link #urls}, for URLs that are not published, so that no log can show credentials. */
  List<URI> listenUrls(String name) {
    return urls(name).stream().map(Urls::withoutCredentials).distinct().toList();
  }

  /** Returns the enum constant whose lower-case name is the flag's value. */
  <E extends Enum<E>> E enumValue(String name, Class<E> type) {
    return enumValue(name, string(name), type);
  }

  /**
   * Returns the enum constant whose lower-case name is {@code text}, a normalized form of the
   * flag's value.
   */
  <E extends Enum<E>> E enumValue(String name, String text, Class<E> type) {
    List<String> known =
        Arrays.stream(type.getEnumConstants())
            .map(constant -> constant.name().toLowerCase(Locale.ROOT))
            .toList();
    if (known.contains(text)) {
      return type.getEnumConstants()[known.indexOf(text)];
    }
    addInvalidValue(name, "must be one of " + String.join(", ", known));
    return Enum.valueOf(type, defaultOf(name).toUpperCase(Locale.ROOT));
  }

  void addInvalidValue(String name, String reason) {
    addError(invalidValueMessage(name, reason));
  }

  /** Formats the error message for an invalid value, including the value's source. */
  String invalidValueMessage(String name, String reason) {
    boolean omit = flag(name).isSecret() || Redaction.isSuspect(string(name));
    String value = omit ? "" : "\"" + string(name) + "\" ";
    return "invalid value " + value + "for " + source(name) + ": " + reason;
  }

  private static String defaultOf(String name) {
    return flag(name).defaultValue();
  }

  private static Flag flag(String name) {
    Flag flag = FlagRegistry.INSTANCE.find(name);
    if (flag == null) {
      throw new IllegalArgumentException("no such flag: " + name);
    }
    return flag;
  }
}
