package io.tidemark.it.security.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Channel;
import io.tidemark.it.security.rpc.RpcCases.RpcCase;

/** Lets the tests of other packages make the calls of {@link RpcCases}. */
public final class RpcExerciser {
  /** A user who may read and write the keys in {@code [k, m)}. */
  public static final String ORDINARY_USER = "permitted";

  /** The lease that the calls need, and which must not be revoked. */
  public static final long LEASE_ID = RpcCases.LEASE_ID;

  private RpcExerciser() {}

  /** Creates the users and the lease that the calls need. Authentication must be disabled. */
  public static void setUp(Channel channel) {
    TestUsers.setUp(channel);
  }

  /** Returns a token of {@code root} or of the {@link #ORDINARY_USER}. */
  public static String login(Channel channel, String user) {
    return TestUsers.login(channel, user);
  }

  /**
   * Makes each call once as root and once as the ordinary user, whom many of them deny. Each of the
   * two leaves a new lease behind.
   *
   * @param peerUrl that of a member
   */
  public static void callAll(Channel channel, String peerUrl, String rootToken, String userToken) {
    for (RpcCase call : RpcCases.all(peerUrl)) {
      String outcome = RpcCases.invoke(TestUsers.withToken(channel, rootToken), call);
      if (call.authorizedOutcome().equals(RpcCases.OK)) {
        assertEquals(RpcCases.OK, outcome, call.name());
      }
      var unused = RpcCases.invoke(TestUsers.withToken(channel, userToken), call);
    }
  }
}
