package io.tidemark.server.http;

import com.google.protobuf.ByteString;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A fully received HTTP request.
 *
 * @param method upper-case method name
 * @param path decoded path without the query
 * @param query decoded query parameters, each with its values in order of appearance
 * @param headers first value of each header, by lower-case name
 * @param body the body, empty if there is none
 * @param context the connection attributes and lifecycle callbacks
 */
public record ServerHttpRequest(
    String method,
    String path,
    Map<String, List<String>> query,
    Map<String, String> headers,
    ByteString body,
    HttpRequestContext context) {

  public ServerHttpRequest {
    // Avoid Map.copyOf, which takes quadratic time for names with colliding hash codes.
    query = Collections.unmodifiableMap(new TreeMap<>(query));
    headers = Collections.unmodifiableMap(new TreeMap<>(headers));
  }

  /** Returns all values of a query parameter, or an empty list if it is absent. */
  public List<String> parameters(String name) {
    return query.getOrDefault(name, List.of());
  }

  /** Returns whether a query parameter is present with no value or with the value {@code true}. */
  public boolean flag(String name) {
    List<String> values = parameters(name);
    return !values.isEmpty() && (values.get(0).isEmpty() || values.get(0).equals("true"));
  }
}
