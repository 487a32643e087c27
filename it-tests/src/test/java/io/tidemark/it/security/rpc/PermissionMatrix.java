package io.tidemark.it.security.rpc;

import static io.tidemark.it.security.rpc.RpcCases.OK;
import static io.tidemark.it.security.rpc.RpcCases.bytes;
import static io.tidemark.it.security.rpc.RpcCases.statusText;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthDisableRequest;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.it.security.rpc.RpcCases.RequiredAccess;
import io.tidemark.it.security.rpc.RpcCases.RpcCase;
import io.tidemark.testkit.TidemarkMember;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Calls every RPC on one member with every kind of credential, and checks the outcomes. The
 * matrices of different members may run concurrently.
 */
final class PermissionMatrix {
  private static final String EMPTY_USER = statusText(EtcdError.USER_EMPTY);
  private static final String BAD_TOKEN = statusText(EtcdError.INVALID_AUTH_TOKEN);
  private static final String DENIED = statusText(EtcdError.PERMISSION_DENIED);

  private static final Set<RequiredAccess> GRANTED_TO_PERMITTED_USER =
      Set.of(RequiredAccess.KEYS, RequiredAccess.LOCK_OR_ELECTION_KEYS, RequiredAccess.SELF);

  static final RpcCase LOGIN =
      new RpcCase(
          "Authenticate",
          AuthGrpc.getAuthenticateMethod(),
          AuthenticateRequest.newBuilder().setName("permitted").setPassword("permitted-pw").build(),
          RequiredAccess.NOTHING,
          OK);

  static final RpcCase ENABLE =
      new RpcCase(
          "AuthEnable",
          AuthGrpc.getAuthEnableMethod(),
          AuthEnableRequest.getDefaultInstance(),
          RequiredAccess.ROOT,
          OK);

  static final RpcCase DISABLE =
      new RpcCase(
          "AuthDisable",
          AuthGrpc.getAuthDisableMethod(),
          AuthDisableRequest.getDefaultInstance(),
          RequiredAccess.ROOT,
          OK);

  private final TidemarkMember member;
  private final Channel channel;
  private final List<RpcCase> cases;

  /**
   * The auth tokens to call with.
   *
   * @param invalid tokens that are forged, expired or invalidated
   */
  record Tokens(String root, String permitted, String unpermitted, List<String> invalid) {}

  PermissionMatrix(TidemarkMember member, ManagedChannel channel) {
    this.member = member;
    this.channel = channel;
    this.cases = RpcCases.all(member.peerEndpoint().toString());
  }

  private Channel channelWithToken(String token) {
    return token.isEmpty() ? channel : TestUsers.withToken(channel, token);
  }

  /**
   * Makes the call and returns its outcome. MoveLeader depends on the member's role, so it is
   * retried if the role changes during the call, and a follower's "not leader" error counts as the
   * authorized outcome.
   */
  String outcome(RpcCase rpcCase, String token) {
    if (!rpcCase.method().equals(MaintenanceGrpc.getMoveLeaderMethod())) {
      return RpcCases.invoke(channelWithToken(token), rpcCase);
    }
    while (true) {
      boolean wasLeader = member.isLeader();
      String outcome = RpcCases.invoke(channelWithToken(token), rpcCase);
      if (wasLeader == member.isLeader()) {
        return wasLeader ? outcome : normalizeFollowerOutcome(outcome, rpcCase.authorizedOutcome());
      }
    }
  }

  private static String normalizeFollowerOutcome(String outcome, String authorizedOutcome) {
    if (outcome.equals(statusText(EtcdError.NOT_LEADER))) {
      return authorizedOutcome;
    }
    return outcome.equals(authorizedOutcome) ? "wrongly handled by a follower" : outcome;
  }

  private String describe(RpcCase rpcCase, String principal) {
    return member + ": " + rpcCase.name() + ", " + principal;
  }

  void verifyWithAuthDisabled() {
    for (RpcCase rpcCase : cases) {
      assertEquals(
          rpcCase.authorizedOutcome(), outcome(rpcCase, ""), describe(rpcCase, "auth disabled"));
      assertEquals(
          rpcCase.authorizedOutcome(),
          outcome(rpcCase, "x.1"),
          describe(rpcCase, "auth disabled, with a token"));
    }
    assertEquals(statusText(EtcdError.AUTH_NOT_ENABLED), outcome(LOGIN, ""), member.toString());
  }

  void verifyWithAuthEnabled(Tokens tokens) {
    List<RpcCase> all = new ArrayList<>(cases);
    all.add(LOGIN);
    all.add(ENABLE);
    all.forEach(rpcCase -> verifyForAllUsers(rpcCase, tokens));
    verifyWatches(tokens);
    verifyLeases(tokens);
    assertEquals(EMPTY_USER, outcome(DISABLE, ""), member.toString());
    for (String token : tokens.invalid()) {
      assertEquals(BAD_TOKEN, outcome(DISABLE, token), describe(DISABLE, token));
    }
    assertEquals(DENIED, outcome(DISABLE, tokens.permitted()), member.toString());
  }

  private void verifyForAllUsers(RpcCase rpcCase, Tokens tokens) {
    RequiredAccess requiredAccess = rpcCase.requiredAccess();
    boolean isPublic =
        requiredAccess == RequiredAccess.NOTHING || requiredAccess == RequiredAccess.VALID_TOKEN;
    assertEquals(
        isPublic ? rpcCase.authorizedOutcome() : expectedError(requiredAccess, EMPTY_USER),
        outcome(rpcCase, ""),
        describe(rpcCase, "no token"));
    String invalidTokenOutcome =
        requiredAccess == RequiredAccess.NOTHING
            ? rpcCase.authorizedOutcome()
            : expectedError(requiredAccess, BAD_TOKEN);
    for (String token : tokens.invalid()) {
      assertEquals(
          invalidTokenOutcome, outcome(rpcCase, token), describe(rpcCase, "token " + token));
    }
    boolean allowsAnyUser = isPublic || requiredAccess == RequiredAccess.ANY_USER;
    String denied = expectedError(requiredAccess, DENIED);
    assertEquals(
        allowsAnyUser ? rpcCase.authorizedOutcome() : denied,
        outcome(rpcCase, tokens.unpermitted()),
        describe(rpcCase, "unpermitted user"));
    assertEquals(
        allowsAnyUser || GRANTED_TO_PERMITTED_USER.contains(requiredAccess)
            ? rpcCase.authorizedOutcome()
            : denied,
        outcome(rpcCase, tokens.permitted()),
        describe(rpcCase, "permitted user"));
    assertEquals(
        rpcCase.authorizedOutcome(), outcome(rpcCase, tokens.root()), describe(rpcCase, "root"));
    assertEquals(
        rpcCase.authorizedOutcome(),
        outcome(rpcCase, "Bearer " + tokens.root()),
        describe(rpcCase, "root with a Bearer token"));
  }

  private static String expectedError(RequiredAccess requiredAccess, String text) {
    return requiredAccess == RequiredAccess.LOCK_OR_ELECTION_KEYS
        ? "UNKNOWN" + text.substring(text.indexOf(' '))
        : text;
  }

  private String watch(String token, String key, String end) {
    WatchCreateRequest create =
        WatchCreateRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end)).build();
    WatchResponse first =
        SingleRequestCall.firstResponse(
            channelWithToken(token),
            WatchGrpc.getWatchMethod(),
            WatchRequest.newBuilder().setCreateRequest(create).build());
    assertEquals(true, first.getCreated());
    assertEquals(first.getCanceled() ? -1 : 0, first.getWatchId());
    return first.getCanceled() ? first.getCancelReason() : OK;
  }

  private void verifyWatches(Tokens tokens) {
    String denied = "rpc error: code = PermissionDenied desc = etcdserver: permission denied";
    assertEquals(
        "rpc error: code = InvalidArgument desc = etcdserver: user name is empty",
        watch("", "k", ""));
    for (String token : tokens.invalid()) {
      assertEquals(
          "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token",
          watch(token, "k", ""));
    }
    assertEquals(denied, watch(tokens.unpermitted(), "k", ""));
    assertEquals(denied, watch(tokens.permitted(), "k", "\0"));
    assertEquals(denied, watch(tokens.permitted(), "", ""));
    assertEquals(denied, watch(tokens.permitted(), "", "\0"));
    assertEquals(OK, watch(tokens.permitted(), "k", ""));
    assertEquals(OK, watch(tokens.permitted(), "k", "m"));
    assertEquals(OK, watch(tokens.permitted(), "y", "\0"));
    assertEquals(OK, watch(tokens.root(), "", "\0"));
  }

  /** Checks that renewing or revoking a lease requires permission on its attached keys. */
  private void verifyLeases(Tokens tokens) {
    long id = 100 + member.index();
    var lease =
        LeaseGrpc.newBlockingStub(channelWithToken(tokens.root()))
            .leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(600).build());
    var attached =
        KVGrpc.newBlockingStub(channelWithToken(tokens.root()))
            .put(PutRequest.newBuilder().setKey(bytes("kl" + id)).setLease(id).build());
    RpcCase keepAlive =
        new RpcCase(
            "LeaseKeepAlive",
            LeaseGrpc.getLeaseKeepAliveMethod(),
            LeaseKeepAliveRequest.newBuilder().setID(id).build(),
            RequiredAccess.KEYS,
            OK);
    RpcCase revoke =
        new RpcCase(
            "LeaseRevoke",
            LeaseGrpc.getLeaseRevokeMethod(),
            LeaseRevokeRequest.newBuilder().setID(id).build(),
            RequiredAccess.KEYS,
            OK);
    for (RpcCase rpcCase : List.of(keepAlive, revoke)) {
      assertEquals(EMPTY_USER, outcome(rpcCase, ""), describe(rpcCase, "no token"));
      for (String token : tokens.invalid()) {
        assertEquals(BAD_TOKEN, outcome(rpcCase, token), describe(rpcCase, "token " + token));
      }
      assertEquals(
          DENIED, outcome(rpcCase, tokens.unpermitted()), describe(rpcCase, "unpermitted user"));
    }
    assertEquals(OK, outcome(keepAlive, tokens.root()));
    assertEquals(OK, outcome(keepAlive, tokens.permitted()));
    assertEquals(OK, outcome(revoke, tokens.permitted()));
    assertEquals(statusText(EtcdError.LEASE_NOT_FOUND), outcome(revoke, tokens.root()));
  }
}
