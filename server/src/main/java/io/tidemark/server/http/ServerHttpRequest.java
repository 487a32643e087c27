package io.tidemark.server.http;

import com.google.protobuf.ByteString;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A whole HTTP request.
 *
 * @param method upper-case method name
 * @param path decoded path without the query
 * @param query decoded query parameters in order of appearance
 * @param headers first value of each header, names in lower case
 * @param body the body, empty when there is none
 * @param context whoever asked
 */
public record ServerHttpRequest(
    String method,
    String path,
    Map<String, List<String>> query,
    Map<String, String> headers,
    ByteString body,
    HttpRequestContext context) {

  public ServerHttpRequest {
    // Not Map.copyOf: it takes quadratic time for names with colliding hash codes.
    query = Collections.unmodifiableMap(new TreeMap<>(query));
    headers = Collections.unmodifiableMap(new TreeMap<>(headers));
  }

  /** All values of one query parameter; empty when it was not given. */
  public List<String> parameters(String name) {
    return query.getOrDefault(name, List.of());
  }

  /** Whether the parameter is there with no value or with the value {@code true}. */
  public boolean flag(String name) {
    List<String> values = parameters(name);
    return !values.isEmpty() && (values.get(0).isEmpty() || values.get(0).equals("true"));
  }
}
