package io.tidemark.server.service.auth;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.tidemark.server.request.AuthenticationResult;
import io.tidemark.server.request.Authenticator;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthState;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates a call by its token or, if it has none and client certificate authentication is on,
 * by the common name of its certificate. Credentials are not checked while authentication is
 * disabled. Thread-safe. Compare etcd's {@code AuthInfoFromCtx} and {@code AuthInfoFromTLS}.
 *
 * @param clientCertAuth whether the common name of a verified client certificate is used as the
 *     user name
 */
record CredentialsAuthenticator(TokenProvider tokenProvider, boolean clientCertAuth)
    implements Authenticator {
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

  @Override
  public AuthenticationResult authenticate(
      Metadata headers, Attributes attributes, AuthState state) {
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

  @Override
  public boolean hasToken(Metadata headers) {
    return token(headers) != null;
  }

  @Override
  public boolean isAheadOfAppliedIndex(Metadata headers) {
    String token = token(headers);
    return token != null && tokenProvider.isAheadOfAppliedIndex(token);
  }

  @Override
  public Metadata extractCredentials(Metadata headers) {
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
