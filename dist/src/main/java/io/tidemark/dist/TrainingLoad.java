package io.tidemark.dist;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.common.concurrent.DaemonThreads;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The requests of the training run: those of a Kubernetes control plane, with plain puts and gets.
 * The JVM keeps a method's profile only if the method ran often, so the load is a number of
 * operations and not a duration, and a slow machine writes the same cache as a fast one.
 */
final class TrainingLoad {
  private static final ByteString PREFIX = ByteString.copyFromUtf8("/registry/");
  private static final ByteString PREFIX_END = ByteString.copyFromUtf8("/registry0");
  private static final int KEYS_PER_CLIENT = 50;
  private static final int[] VALUE_BYTES = {100, 4096, 600, 4096, 1500, 4096, 200, 20_000};

  private final List<ManagedChannel> members;
  private final AtomicLong compacted = new AtomicLong();

  /** Watches all keys on each member, until its channel is closed. */
  TrainingLoad(List<ManagedChannel> members) {
    this.members = members;
    WatchCreateRequest.Builder watch =
        WatchCreateRequest.newBuilder().setKey(PREFIX).setRangeEnd(PREFIX_END).setPrevKv(true);
    for (ManagedChannel member : members) {
      WatchGrpc.newStub(member)
          .watch(new Discard<>())
          .onNext(WatchRequest.newBuilder().setCreateRequest(watch).build());
    }
  }

  /** Runs about {@code writes} writes and as many reads, divided among clients of all members. */
  void run(int clientsPerMember, int writes) throws InterruptedException, ExecutionException {
    int clients = clientsPerMember * members.size();
    List<Callable<Object>> tasks = new ArrayList<>();
    for (int i = 0; i < clients; i++) {
      int client = i;
      tasks.add(Executors.callable(() -> runClient(client, writes / clients)));
    }
    ExecutorService threads = DaemonThreads.cachedPool("training-client");
    for (Future<Object> task : threads.invokeAll(tasks)) {
      task.get();
    }
    threads.shutdown();
  }

  private void runClient(int client, int writes) {
    ManagedChannel member = members.get(client % members.size());
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(member).withWaitForReady();
    LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(member);
    long lease = leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
    StreamObserver<LeaseKeepAliveRequest> keepAlives =
        LeaseGrpc.newStub(member).leaseKeepAlive(new Discard<>());
    Random random = new Random(client);
    for (int i = 0; i < writes; i++) {
      ByteString key =
          PREFIX.concat(ByteString.copyFromUtf8(client + "/" + random.nextInt(KEYS_PER_CLIENT)));
      RangeRequest get = RangeRequest.newBuilder().setKey(key).build();
      RangeResponse current = kv.range(get);
      PutRequest.Builder put = PutRequest.newBuilder().setKey(key).setValue(newValue(random));
      if (i % 16 == 0) {
        var unused = kv.put(put.setLease(lease).build());
        keepAlives.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        var page = kv.range(get.toBuilder().setRangeEnd(PREFIX_END).setLimit(10).build());
      } else if (i % 16 == 1) {
        var unused = kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build());
      } else if (i % 2 == 0) {
        var unused = kv.put(put.build());
      } else {
        Compare.Builder unchanged =
            Compare.newBuilder()
                .setKey(key)
                .setTarget(Compare.CompareTarget.MOD)
                .setModRevision(
                    current.getKvsCount() == 0 ? 0 : current.getKvs(0).getModRevision());
        var unused =
            kv.txn(
                TxnRequest.newBuilder()
                    .addCompare(unchanged)
                    .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                    .addFailure(RequestOp.newBuilder().setRequestRange(get))
                    .build());
      }
      // Stay behind the watchers, which a compaction would cancel.
      long revision = current.getHeader().getRevision() - 500;
      if (client == 0 && revision > compacted.get() + 1000) {
        compacted.set(revision);
        var unused = kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());
      }
    }
    keepAlives.onCompleted();
    var unused = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
  }

  /** Returns a value that compresses to about half. */
  private static ByteString newValue(Random random) {
    byte[] noise = new byte[VALUE_BYTES[random.nextInt(VALUE_BYTES.length)] / 2];
    random.nextBytes(noise);
    return ByteString.copyFrom(Arrays.copyOf(noise, 2 * noise.length));
  }

  private static final class Discard<T> implements StreamObserver<T> {
    @Override
    public void onNext(T response) {}

    @Override
    public void onError(Throwable cause) {}

    @Override
    public void onCompleted() {}
  }
}
