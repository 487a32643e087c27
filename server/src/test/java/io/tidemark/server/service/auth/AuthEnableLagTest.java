package io.tidemark.server.service.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthDisableRequest;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.common.failpoint.FailpointServer;
import io.tidemark.server.testing.SingleMemberCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests requests that race with AuthEnable. A member that has not applied AuthEnable admits a write
 * as anonymous, and the state machine then rejects it. The client must receive "invalid auth
 * token", because only that error makes it authenticate again.
 */
@Timeout(60)
final class AuthEnableLagTest {
  private static final String FAILPOINT = "/beforeApplyOneEntryNormal";

  @TempDir Path data;
  private final HttpClient http = HttpClient.newHttpClient();

  private String send(FailpointServer failpoints, String method, String path, String body)
      throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + failpoints.port() + path);
    return http.send(
            HttpRequest.newBuilder(uri).method(method, BodyPublishers.ofString(body)).build(),
            BodyHandlers.ofString())
        .body();
  }

  private static void assertRejected(EtcdError error, ListenableFuture<?> call) {
    ExecutionException rejection =
        assertThrows(ExecutionException.class, () -> call.get(30, TimeUnit.SECONDS));
    assertEquals(error.message(), Status.fromThrowable(rejection).getDescription());
  }

  @Test
  void requestWithTokenRacingAuthEnableGetsInvalidAuthToken() throws Exception {
    try (SingleMemberCluster server = SingleMemberCluster.start(data, "--bcrypt-cost=4");
        FailpointServer failpoints = FailpointServer.listen("127.0.0.1:0")) {
      server.enableAuth();
      Channel root = server.asRoot("r");
      var disabled =
          AuthGrpc.newBlockingStub(root).authDisable(AuthDisableRequest.newBuilder().build());

      send(failpoints, "PUT", FAILPOINT, "1*sleep(1000)");
      var enabling =
          AuthGrpc.newFutureStub(server.channel).authEnable(AuthEnableRequest.getDefaultInstance());
      while (!send(failpoints, "GET", FAILPOINT + "/count", "").equals("1")) {
        Thread.onSpinWait(); // until AuthEnable is in the log but not yet applied
      }
      ByteString key = ByteString.copyFromUtf8("k");
      PutRequest put = PutRequest.newBuilder().setKey(key).build();
      var late = KVGrpc.newFutureStub(root).put(put);
      var lateLock =
          LockGrpc.newFutureStub(root).lock(LockRequest.newBuilder().setName(key).build());
      var anonymous = KVGrpc.newFutureStub(server.channel).put(put);

      assertRejected(EtcdError.INVALID_AUTH_TOKEN, late);
      assertRejected(EtcdError.INVALID_AUTH_TOKEN, lateLock);
      assertRejected(EtcdError.USER_EMPTY, anonymous);
      var done = enabling.get(30, TimeUnit.SECONDS);
    }
  }
}
