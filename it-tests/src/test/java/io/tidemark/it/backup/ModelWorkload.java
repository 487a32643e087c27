package io.tidemark.it.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand.Result;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/**
 * Sends one request at a time to a random running member, and adds it to a {@link ModelHistory}.
 * Every request must succeed. Not thread-safe.
 */
final class ModelWorkload {
  /** The prefix of the keys with small values. */
  static final String PREFIX = "small/";

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String PASSWORD = "secret";

  private final ProcessCluster cluster;
  private final Random random;
  private ModelHistory history = new ModelHistory();
  private long clocksCorrectFromMillis;

  ModelWorkload(ProcessCluster cluster, Random random) {
    this.cluster = cluster;
    this.random = random;
    history.add(state -> {}, 0, true);
    run("role add root", state -> state.roleKeys.put("root", Set.of()));
    run("user add root:" + PASSWORD, state -> state.userRoles.put("root", Set.of()));
    run("user grant-role root root", state -> state.userRoles.put("root", Set.of("root")));
  }

  ModelHistory history() {
    return history;
  }

  /** Starts a new branch after a rollback. */
  void continueFrom(ModelHistory earlier) {
    history = earlier.copy();
  }

  /** Marks the changes until a time, of which it makes the first, as having a wrong clock. */
  void distrustClocksUntil(long millis) {
    clocksCorrectFromMillis = millis;
    put(List.of("clock"), ByteString.EMPTY, 0);
  }

  /** Sends a request of any kind. */
  void sendRandom() {
    ModelState now = history.newest();
    int id = random.nextInt(1, 4);
    long lease = now.leaseTtls.containsKey((long) id) && random.nextBoolean() ? id : 0;
    switch (random.nextInt(16)) {
      case 0 -> deletePrefix(PREFIX + random.nextInt(10));
      case 1 -> put(names(PREFIX + id, 3), randomBytes(20), lease);
      case 2 -> toggleLease(id);
      case 3 -> changeUser("user" + id, "role" + random.nextInt(1, 4));
      case 4 -> changeRole("role" + id, PREFIX + random.nextInt(100));
      case 5 -> {
        boolean enable = !now.authEnabled && id == 1;
        if (enable != now.authEnabled) {
          run(enable ? "auth enable" : "auth disable", state -> state.authEnabled = enable);
        }
      }
      default -> put(List.of(PREFIX + random.nextInt(30)), randomBytes(random.nextInt(99)), lease);
    }
  }

  static List<String> names(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
  }

  ByteString randomBytes(int size) {
    byte[] bytes = new byte[size];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  void put(List<String> names, ByteString value, long lease) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (String name : names) {
      txn.addSuccess(
          RequestOp.newBuilder()
              .setRequestPut(
                  PutRequest.newBuilder()
                      .setKey(ByteString.copyFromUtf8(name))
                      .setValue(value)
                      .setLease(lease)));
    }
    send(
        member -> client(member).txn(txn.build()).orThrow(),
        state -> state.put(names, value, lease));
  }

  void deletePrefix(String prefix) {
    DeleteRangeRequest request =
        DeleteRangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(prefix))
            .setRangeEnd(ByteString.copyFromUtf8(prefix + "~"))
            .build();
    send(
        member -> client(member).delete(request).orThrow(),
        state -> state.delete((name, value) -> name.startsWith(prefix)));
  }

  /** Revokes a lease, or grants it for longer than the test runs. */
  void toggleLease(long id) {
    if (history.newest().leaseTtls.containsKey(id)) {
      LeaseRevokeRequest request = LeaseRevokeRequest.newBuilder().setID(id).build();
      send(
          member -> client(member).lease().leaseRevoke(request),
          state -> {
            state.leaseTtls.remove(id);
            state.delete((name, value) -> value.lease() == id);
          });
    } else {
      long ttl = random.nextInt(3000, 3600);
      LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build();
      send(
          member -> client(member).lease().leaseGrant(request),
          state -> state.leaseTtls.put(id, ttl));
    }
  }

  void compact(long revision) {
    send(
        member -> client(member).compact(revision).orThrow(),
        state -> state.compactRevision = revision);
  }

  private void changeUser(String user, String role) {
    Set<String> roles = history.newest().userRoles.get(user);
    if (roles == null) {
      run("user add --no-password " + user, state -> state.userRoles.put(user, new TreeSet<>()));
    } else if (history.newest().roleKeys.containsKey(role) && !roles.contains(role)) {
      run(
          "user grant-role " + user + " " + role,
          state -> Objects.requireNonNull(state.userRoles.get(user)).add(role));
    } else {
      run("user delete " + user, state -> state.userRoles.remove(user));
    }
  }

  private void changeRole(String role, String key) {
    Set<String> keys = history.newest().roleKeys.get(role);
    if (keys == null) {
      run("role add " + role, state -> state.roleKeys.put(role, new TreeSet<>()));
    } else if (keys.size() < 2) {
      run(
          "role grant-permission " + role + " read " + key,
          state -> Objects.requireNonNull(state.roleKeys.get(role)).add(key));
    } else {
      run(
          "role delete " + role,
          state -> {
            state.roleKeys.remove(role);
            state.userRoles.values().stream()
                .filter(roles -> roles.contains(role))
                .forEach(roles -> roles.remove(role));
          });
    }
  }

  private void run(String command, Consumer<ModelState> effect) {
    send(member -> ctl(member, command.split(" ", -1)), effect);
  }

  private void send(IntConsumer request, Consumer<ModelState> effect) {
    int member = random.nextInt(cluster.size());
    // Leave a millisecond in which no request is in flight, so that it has exactly one state.
    long previous = history.lastChange().acknowledgedMillis();
    Await.untilTransient("the clock", TIMEOUT, () -> System.currentTimeMillis() > previous + 1);
    long sent = System.currentTimeMillis();
    request.accept(cluster.member(member).isAlive() ? member : cluster.otherThan(member));
    history.add(effect, sent, sent >= clocksCorrectFromMillis);
  }

  /** Runs {@code tidemarkctl}, as root if necessary, and returns its output. */
  String ctl(int member, String... arguments) {
    TidemarkctlRunner runner =
        TidemarkctlRunner.of("--endpoints=" + cluster.endpoint(member), "--command-timeout=30s");
    if (history.newest().authEnabled) {
      runner = runner.with("--user=root:" + PASSWORD);
    }
    Result result = runner.with(arguments).run();
    assertEquals(0, result.exitCode(), result::describe);
    return result.out();
  }

  private MemberClient client(int member) {
    MemberClient client = cluster.client(member);
    return history.newest().authEnabled ? client.login("root", PASSWORD) : client;
  }

  /** Waits until a member serves reads, which the harness cannot do once they need a user. */
  void awaitServing(int member) {
    Await.until(
        "a linearizable read through member " + member,
        TIMEOUT,
        () -> {
          cluster.client(member).resetConnectBackoff();
          try {
            return client(member).get("health").isSuccess();
          } catch (StatusRuntimeException loginFailed) {
            return false;
          }
        });
  }
}
