package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.types.Redaction;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/**
 * Log rotation settings, from {@code --log-rotation-config-json}.
 *
 * @param maxMegabytes size in MiB at which the log file is rotated
 * @param maxAgeDays rotated files older than this are deleted; 0 for no limit
 * @param maxBackups number of rotated files to keep, the oldest being deleted first; 0 for no limit
 * @param localTime whether the timestamps in rotated file names use local time instead of UTC
 * @param compress whether rotated files are compressed
 */
public record LogRotationConfig(
    int maxMegabytes, int maxAgeDays, int maxBackups, boolean localTime, boolean compress) {
  private static final int DEFAULT_MEGABYTES = 100;
  private static final int MAX_MEGABYTES = 1 << 20;
  private static final int MAX_DAYS = 100_000;
  private static final Set<String> KNOWN_KEYS =
      Set.of("maxsize", "maxage", "maxbackups", "localtime", "compress");
  private static final Set<String> CONSOLE_OUTPUTS = Set.of("default", "stdout", "stderr");

  /**
   * Returns the settings, or null if rotation is disabled or the flags are invalid. Records errors
   * in {@code flags}.
   */
  static @Nullable LogRotationConfig read(FlagValues flags, List<String> outputs) {
    if (!flags.bool("enable-log-rotation")) {
      return null;
    }
    if (outputs.stream().filter(output -> !CONSOLE_OUTPUTS.contains(output)).count() != 1) {
      flags.addError(
          "--log-outputs requires a single file path when --log-rotate-config-json is defined");
      return null;
    }
    try {
      return parse(
          flags.string("log-rotation-config-json"),
          problem -> flags.addWarning("ignored in --log-rotation-config-json: " + problem));
    } catch (IllegalArgumentException e) {
      flags.addError("invalid log rotation config: " + e.getMessage());
      return null;
    }
  }

  /**
   * Parses the JSON with the YAML parser that this module already has; JSON is a subset of YAML.
   *
   * @param ignored receives the mistakes that etcd tolerates: unknown keys and negative limits
   */
  static LogRotationConfig parse(String json, Consumer<String> ignored) {
    Object parsed;
    try {
      parsed =
          new Load(LoadSettings.builder().setAllowDuplicateKeys(true).build()).loadFromString(json);
    } catch (YamlEngineException e) {
      throw new IllegalArgumentException(Redaction.show(json, json) + " is not JSON", e);
    }
    if (!(parsed instanceof Map<?, ?> object)) {
      throw new IllegalArgumentException(Redaction.show(json, json) + " is not an object");
    }
    Map<String, Object> fields = new TreeMap<>();
    object.forEach((name, value) -> fields.put(ConfigFileParser.lowerCase(name), value));
    Set<String> unknown = new TreeSet<>(fields.keySet());
    unknown.removeAll(KNOWN_KEYS);
    if (!unknown.isEmpty()) {
      ignored.accept("unknown " + unknown);
    }
    int megabytes = intField(fields, "maxsize", MAX_MEGABYTES, ignored);
    return new LogRotationConfig(
        megabytes == 0 ? DEFAULT_MEGABYTES : megabytes,
        intField(fields, "maxage", MAX_DAYS, ignored),
        intField(fields, "maxbackups", Integer.MAX_VALUE, ignored),
        boolField(fields, "localtime"),
        boolField(fields, "compress"));
  }

  private static int intField(
      Map<String, Object> fields, String name, int max, Consumer<String> ignored) {
    Object value = fields.get(name);
    if (value == null) {
      return 0;
    }
    if (!(value instanceof Integer || value instanceof Long)) {
      throw new IllegalArgumentException(name + " must be a number from 0 to " + max);
    }
    long number = ((Number) value).longValue();
    if (number < 0) {
      ignored.accept("negative " + name);
    }
    return (int) Math.max(0, Math.min(number, max));
  }

  private static boolean boolField(Map<String, Object> fields, String name) {
    Object value = fields.get(name);
    if (value != null && !(value instanceof Boolean)) {
      throw new IllegalArgumentException(name + " must be true or false");
    }
    return Boolean.TRUE.equals(value);
  }
}
