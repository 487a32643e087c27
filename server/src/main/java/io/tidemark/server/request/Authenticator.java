package io.tidemark.server.request;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthState;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates a call by its token or, if it has none and client certificate authentication is on,
 * by the common name of its certificate. Credentials are not checked while authentication is
 * disabled. Thread-safe; no method blocks. Compare etcd's {@code AuthInfoFromCtx} and {@code
 * AuthInfoFromTLS}.
 *
 * @param clientCertAuth whether the common name of a verified client certificate is used as the
 *     user name
 */
public record Authenticator(TokenProvider tokenProvider, boolean clientCertAuth) {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  /**
   * Set by gateways that forward other users' requests. A gateway's own certificate must not
   * authenticate those requests.
   */
  private static final Metadata.Key<String> GATEWAY_ACCEPT =
      Metadata.Key.of("grpcgateway-accept", Metadata.ASCII_STRING_MARSHALLER);

  private static final String BEARER_PREFIX = "Bearer ";

  AuthenticationResult authenticate(Metadata headers, Attributes attributes, AuthState state) {
    String token = token(headers);
    if (token != null) {
      return tokenProvider.authenticate(token, state);
    }
    String name =
        clientCertAuth && !headers.containsKey(GATEWAY_ACCEPT)
            ? CallAttributes.commonName(attributes).orElse(null)
            : null;
    return name == null
        ? AuthenticationResult.ANONYMOUS
        : AuthenticationResult.of(new AuthInfo(name, state.revision()));
  }

  /** Returns whether the call carries a token, valid or not. */
  boolean hasToken(Metadata headers) {
    return token(headers) != null;
  }

  /** Returns whether the token must be checked after a read barrier (ReadIndex). */
  boolean isAheadOfAppliedIndex(Metadata headers) {
    String token = token(headers);
    return token != null && tokenProvider.isAheadOfAppliedIndex(token);
  }

  /**
   * Returns only the headers that the other methods read. Long-lived streams retain this copy,
   * because the client controls the size of the full metadata.
   */
  Metadata extractCredentials(Metadata headers) {
    Metadata kept = new Metadata();
    for (Metadata.Key<String> key : List.of(TOKEN, AUTHORIZATION, GATEWAY_ACCEPT)) {
      String value = firstValue(headers, key);
      if (value != null) {
        kept.put(key, value);
      }
    }
    return kept;
  }

  private static @Nullable String token(Metadata headers) {
    String token = firstValue(headers, TOKEN);
    if (token == null) {
      token = firstValue(headers, AUTHORIZATION);
    }
    return token != null && token.startsWith(BEARER_PREFIX)
        ? token.substring(BEARER_PREFIX.length())
        : token;
  }

  private static @Nullable String firstValue(Metadata headers, Metadata.Key<String> key) {
    Iterable<String> all = headers.getAll(key);
    Iterator<String> values = all == null ? null : all.iterator();
    return values != null && values.hasNext() ? values.next() : null;
  }
}
