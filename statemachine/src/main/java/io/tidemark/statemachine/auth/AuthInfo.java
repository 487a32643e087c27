package io.tidemark.statemachine.auth;

/**
 * The identity of the client that sent a request, like etcd's {@code auth.AuthInfo}.
 *
 * @param user the user name; empty for an unauthenticated client
 * @param authRevision the auth revision at which the credentials were accepted; 0 for an
 *     unauthenticated client
 */
public record AuthInfo(String user, long authRevision) {
  public static final AuthInfo ANONYMOUS = new AuthInfo("", 0);

  public boolean isAnonymous() {
    return user.isEmpty();
  }
}
