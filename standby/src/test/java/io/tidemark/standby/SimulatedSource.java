package io.tidemark.standby;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AuthStatusResponse;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.logpb.StandbyCommand.Follow;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.api.tidemarkpb.RevisionStampsResponse;
import io.tidemark.backup.SnapshotContents;
import io.tidemark.standby.cluster.Source;
import io.tidemark.standby.cluster.SourceMember;
import io.tidemark.standby.cluster.SourceWatch;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The calls of a standby to a {@link ModelEtcd}. */
record SimulatedSource(ModelEtcd etcd, SimulatedNetwork network, SimulatedThreads threads)
    implements Source, SourceMember {
  static final List<String> URLS = List.of("http://etcd:2379");

  @Override
  public List<String> urls() {
    return URLS;
  }

  @Override
  public SourceMember dial(String url, int round) {
    return this;
  }

  @Override
  public void logIn() {}

  @Override
  public ResponseHeader header() {
    return network.callSource(
        () -> ResponseHeader.newBuilder().setClusterId(7).setRevision(etcd.revision).build());
  }

  @Override
  public State state() {
    return network.callSource(() ->
        new State(
            etcd.version, etcd.logIndex, 100L * etcd.history.size(), List.copyOf(etcd.alarms)));
  }

  @Override
  public String timeline() {
    return "";
  }

  @Override
  public RangeResponse scan(RangeRequest.Builder request) {
    return network.callSource(() -> {
      if (request.getRevision() < etcd.compactRevision) {
        throw Status.OUT_OF_RANGE
            .withDescription(EtcdError.COMPACTED.message())
            .asRuntimeException();
      }
      NavigableMap<ByteString, KeyValue> keys =
          etcd.keysAt(request.getRevision()).tailMap(request.getKey(), true);
      Collection<KeyValue> found =
          (request.getRangeEnd().equals(ZERO) ? keys : keys.headMap(request.getRangeEnd()))
              .values();
      return RangeResponse.newBuilder().setCount(found.size()).addAllKvs(found).build();
    });
  }

  @Override
  public boolean isCompacted(long revision) {
    return network.callSource(() -> revision < etcd.compactRevision);
  }

  @Override
  public List<Long> leaseIds() {
    return network.callSource(() -> List.copyOf(etcd.leaseDeadlineNanos.keySet()));
  }

  @Override
  public List<LeaseTimeToLiveResponse> timesToLive(Collection<Long> ids) {
    return ids.isEmpty()
        ? List.of()
        : network.callSource(() -> ids.stream().map(this::timeToLive).toList());
  }

  private LeaseTimeToLiveResponse timeToLive(long id) {
    Long deadline = etcd.leaseDeadlineNanos.get(id);
    return LeaseTimeToLiveResponse.newBuilder()
        .setID(id)
        .setGrantedTTL(deadline == null ? 0 : ModelEtcd.LEASE_TTL_SECONDS)
        .setTTL(deadline == null ? -1 : (deadline - threads.nanos()) / 1_000_000_000)
        .build();
  }

  @Override
  public AuthStatusResponse authStatus() {
    return network.callSource(() ->
        AuthStatusResponse.newBuilder()
            .setEnabled(true)
            .setAuthRevision(etcd.auth.getRevision())
            .build());
  }

  @Override
  public StandbyCommand.Quotas quotas() {
    return StandbyCommand.Quotas.getDefaultInstance();
  }

  @Override
  public @Nullable RevisionStampsResponse stamps(long first, long last) {
    return null;
  }

  @Override
  public boolean hasV2Keys() {
    return false;
  }

  @Override
  public void alarm(AlarmRequest.AlarmAction action, AlarmMember alarm) {
    var unused =
        network.callSource(() -> {
          etcd.alarm(action, alarm);
          return true;
        });
  }

  @Override
  public Admission probeWrite() {
    return network.callSource(() -> etcd.admitsDeletions() ? Admission.ADMITTED : Admission.FENCED);
  }

  @Override
  public SnapshotContents snapshot() {
    SnapshotContents snapshot = network.callSource(etcd::snapshot);
    threads.pause(network.upTo(2000));
    return snapshot;
  }

  @Override
  public SourceWatch watch(long firstRevision, long copiedRevision) {
    return new SourceWatch() {
      private long next = firstRevision;

      @Override
      public List<Follow> take(Duration timeout) {
        var unused = threads.await(() -> etcd.revision >= next, timeout);
        return network
            .callSource(() ->
                Optional.of(next)
                    .filter(first -> first >= etcd.compactRevision)
                    .map(this::changesFrom))
            .map(changes -> {
              next =
                  changes.isEmpty()
                      ? Math.max(next, 2)
                      : changes.getLast().getKv().getModRevision() + 1;
              return List.of(Follow.newBuilder().addAllEvents(changes).build());
            })
            .orElseThrow(() -> new Broken("compacted"));
      }

      private List<Event> changesFrom(long first) {
        return etcd.history.stream()
            .filter(event -> event.getKv().getModRevision() >= first)
            .toList();
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public void close() {}
}
