package io.tidemark.clusterconfig;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import java.util.List;
import java.util.Map;

/** Helpers for reading a configuration in tests. */
final class ConfigTestUtils {
  private ConfigTestUtils() {}

  static MemberConfig config(Map<String, String> env, String... args) {
    return valid(env, args).config();
  }

  static MemberConfig config(String... args) {
    return config(Map.of(), args);
  }

  static List<String> warnings(Map<String, String> env, String... args) {
    return valid(env, args).warnings();
  }

  static ConfigResult.Valid valid(Map<String, String> env, String... args) {
    return read(ConfigResult.Valid.class, env, args);
  }

  static List<String> errors(Map<String, String> env, String... args) {
    return read(ConfigResult.Invalid.class, env, args).errors();
  }

  static List<String> errors(String... args) {
    return errors(Map.of(), args);
  }

  /** Fails unless the result is of the expected kind. */
  static <R extends ConfigResult> R read(
      Class<R> expected, Map<String, String> env, String... args) {
    ConfigResult result = MemberConfigReader.read(args, env);
    return assertInstanceOf(expected, result, result::toString);
  }
}
