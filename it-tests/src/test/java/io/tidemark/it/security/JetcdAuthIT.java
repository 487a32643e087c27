package io.tidemark.it.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.auth.Permission;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests jetcd with password authentication: user management, permission errors and
 * re-authentication.
 */
@Tag("security")
class JetcdAuthIT {
  private static final long TIMEOUT_SECONDS = 30;

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  private static <T> T await(CompletableFuture<T> future) throws Exception {
    return future.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  private Client client(ProcessCluster cluster, int member, String user) {
    return clustersExtension.register(
        Client.builder()
            .endpoints("http://" + cluster.endpoint(member))
            .user(bytes(user))
            .password(bytes(user))
            .build());
  }

  private static void assertDenied(CompletableFuture<?> future) {
    ExecutionException rejected = assertThrows(ExecutionException.class, () -> await(future));
    assertTrue(rejected.toString().contains("etcdserver: permission denied"), rejected::toString);
  }

  @Test
  void usersAndRoles() throws Exception {
    ProcessCluster cluster =
        clustersExtension.startEmbedded(ClusterSpec.of(3).flags("--bcrypt-cost=4"));
    MemberClient raw = cluster.client(0);
    AuthFixtures.addUser(raw, "root", "root");
    AuthFixtures.enableAuth(raw);

    Client root = client(cluster, 0, "root");
    await(root.getAuthClient().roleAdd(bytes("keys")));
    await(
        root.getAuthClient()
            .roleGrantPermission(bytes("keys"), bytes("k"), bytes("l"), Permission.Type.READWRITE));
    await(root.getAuthClient().userAdd(bytes("alice"), bytes("alice")));
    await(root.getAuthClient().userGrantRole(bytes("alice"), bytes("keys")));
    assertEquals("[alice, root]", await(root.getAuthClient().userList()).getUsers().toString());
    assertEquals(
        "[keys]", await(root.getAuthClient().userGet(bytes("alice"))).getRoles().toString());

    for (int member = 0; member < 3; member++) {
      Client alice = client(cluster, member, "alice");
      KV kv = alice.getKVClient();
      BlockingQueue<WatchEvent> events = new ArrayBlockingQueue<>(16);
      // jetcd creates the watch asynchronously, so an explicit start revision is needed not to miss
      // the put.
      long next = await(kv.get(bytes("k" + member))).getHeader().getRevision() + 1;
      try (Watch.Watcher watcher =
          alice
              .getWatchClient()
              .watch(
                  bytes("k" + member),
                  WatchOption.builder().withRevision(next).build(),
                  response -> events.addAll(response.getEvents()))) {
        await(kv.put(bytes("k" + member), bytes("1")));
        WatchEvent event = events.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertEquals("1", event.getKeyValue().getValue().toString(UTF_8));
        assertEquals(false, watcher.isClosed());
      }
      assertDenied(kv.put(bytes("x"), bytes("1")));
      assertDenied(kv.get(bytes("x")));
      assertDenied(alice.getAuthClient().userList());

      // Disabling authentication invalidates all tokens, so jetcd has to authenticate again.
      AuthFixtures.disableAuth(raw.login("root", "root"));
      AuthFixtures.enableAuth(raw);
      await(kv.put(bytes("k"), bytes("2")));
      assertEquals(1, await(kv.get(bytes("k"))).getCount());
    }
  }
}
