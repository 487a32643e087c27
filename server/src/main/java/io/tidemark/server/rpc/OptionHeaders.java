package io.tidemark.server.rpc;

import io.grpc.Metadata;
import io.tidemark.common.flow.ClientOptions;
import io.tidemark.common.flow.Priority;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Parses the gRPC metadata with which a client requests {@link ClientOptions} and other extensions
 * of etcd's API.
 */
public final class OptionHeaders {
  private static final Metadata.Key<String> PRIORITY = key(ClientOptions.PRIORITY_HEADER);
  private static final Metadata.Key<String> COALESCE = key(ClientOptions.COALESCE_HEADER);
  private static final Metadata.Key<String> KEYS_ONLY = key(ClientOptions.KEYS_ONLY_HEADER);

  private OptionHeaders() {}

  /**
   * Returns the requested options. If a header is repeated, its last value counts.
   *
   * @throws IllegalArgumentException if a value is unknown, with a message for the client
   */
  static ClientOptions parse(Metadata headers) {
    return new ClientOptions(
        parse(headers, PRIORITY, Priority::parse),
        Boolean.TRUE.equals(flag(headers, COALESCE)),
        Boolean.TRUE.equals(flag(headers, KEYS_ONLY)));
  }

  private static <T> @Nullable T parse(
      Metadata headers, Metadata.Key<String> key, Function<String, T> parser) {
    String value = headers.get(key);
    try {
      return value == null ? null : parser.apply(value);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          String.format(
              "etcdserver: invalid value \"%.40s\" of %s: %s", value, key.name(), e.getMessage()),
          e);
    }
  }

  /**
   * Returns a header that is {@code true} or {@code false}, or null if it is absent.
   *
   * @throws IllegalArgumentException for any other value, with a message for the client
   */
  public static @Nullable Boolean flag(Metadata headers, Metadata.Key<String> key) {
    return parse(headers, key, OptionHeaders::parseBoolean);
  }

  private static boolean parseBoolean(String text) {
    if (!text.equals("true") && !text.equals("false")) {
      throw new IllegalArgumentException("the valid values are true and false");
    }
    return text.equals("true");
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }
}
