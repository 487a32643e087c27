package io.tidemark.standby.grpc;

import com.google.common.collect.Iterables;
import com.google.protobuf.TextFormat;
import io.grpc.Channel;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthStatusRequest;
import io.tidemark.api.etcdserverpb.AuthStatusResponse;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.LeaseStatus;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.ListQuotasRequest;
import io.tidemark.api.tidemarkpb.ListQuotasResponse;
import io.tidemark.api.tidemarkpb.MembersRequest;
import io.tidemark.api.tidemarkpb.MembersResponse;
import io.tidemark.api.tidemarkpb.RevisionStampsRequest;
import io.tidemark.api.tidemarkpb.RevisionStampsResponse;
import io.tidemark.backup.SnapshotContents;
import io.tidemark.clusterconfig.model.Password;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.member.client.EtcdChannel;
import io.tidemark.standby.cluster.EtcdRelease;
import io.tidemark.standby.cluster.SourceMember;
import io.tidemark.standby.cluster.SourceWatch;
import io.tidemark.standby.cluster.StandbyException;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import javax.net.ssl.HttpsURLConnection;
import org.jspecify.annotations.Nullable;

/** One connection to a real source. A call is repeated only if it needs a new token. */
final class GrpcSourceMember implements SourceMember {
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration SCAN_TIMEOUT = Duration.ofMinutes(1);
  private static final int CONCURRENT_LOOKUPS = 256;

  /**
   * No key has a negative version. The write is a deletion, because a NOSPACE alarm would reject a
   * put without stopping the source.
   */
  private static final TxnRequest HARMLESS_WRITE =
      TxnRequest.newBuilder()
          .addCompare(
              Compare.newBuilder()
                  .setKey(ZERO)
                  .setTarget(Compare.CompareTarget.VERSION)
                  .setResult(Compare.CompareResult.LESS)
                  .setVersion(0))
          .addSuccess(
              RequestOp.newBuilder()
                  .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(ZERO)))
          .build();

  private final GrpcSource source;
  private final URI url;
  private final int round;
  private final EtcdChannel connection;
  private final SourceTls tls;
  private volatile @Nullable String timeline;
  private volatile boolean loggedIn;
  private volatile boolean hasStamps = true;

  GrpcSourceMember(GrpcSource source, URI url, int round, EtcdChannel connection, SourceTls tls) {
    this.source = source;
    this.url = url;
    this.round = round;
    this.connection = connection;
    this.tls = tls;
  }

  /** Returns the channel for a stream, which should follow a call that has renewed the token. */
  Channel channel() {
    return StandbyCalls.mark(connection.channel());
  }

  @Override
  public void logIn() {
    if (!loggedIn) {
      renewToken();
    }
  }

  private void renewToken() {
    Password password = source.config().password();
    if (password != null) {
      loggedIn = true;
      connection.authenticate(
          source.config().user(),
          password.value(),
          Deadline.after(CALL_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS));
    }
  }

  private <S extends AbstractStub<S>, T> T call(
      Function<Channel, S> newStub, Duration timeout, Function<S, T> rpc) {
    try {
      return rpc.apply(newStub.apply(channel()).withDeadlineAfter(timeout));
    } catch (StatusRuntimeException e) {
      if (!needsLogin(e)) {
        throw e;
      }
      renewToken();
      return rpc.apply(newStub.apply(channel()).withDeadlineAfter(timeout));
    }
  }

  /**
   * Authentication may be enabled at any time, and a certificate may name a user without rights.
   */
  private boolean needsLogin(StatusRuntimeException failure) {
    return EtcdError.isTokenRejected(failure.getStatus().getDescription())
        || StandbyException.is(failure, EtcdError.USER_EMPTY)
        || (!loggedIn && StandbyException.is(failure, EtcdError.PERMISSION_DENIED));
  }

  /** Calls an RPC of Tidemark's own. Returns empty if the source lacks it. */
  private <T> Optional<T> callConsole(Function<ConsoleGrpc.ConsoleBlockingStub, T> rpc) {
    try {
      return Optional.of(call(ConsoleGrpc::newBlockingStub, CALL_TIMEOUT, rpc));
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
        return Optional.empty();
      }
      throw e;
    }
  }

  @Override
  public ResponseHeader header() {
    return count(RangeRequest.newBuilder()).getHeader();
  }

  private RangeResponse count(RangeRequest.Builder request) {
    RangeRequest count = request.setKey(ZERO).setCountOnly(true).build();
    return call(KVGrpc::newBlockingStub, CALL_TIMEOUT, kv -> kv.range(count));
  }

  @Override
  public State state() {
    StatusResponse status =
        call(
            MaintenanceGrpc::newBlockingStub,
            CALL_TIMEOUT,
            stub -> stub.status(StatusRequest.getDefaultInstance()));
    return new State(
        status.getVersion(), status.getRaftIndex(), status.getDbSizeInUse(), alarms(status));
  }

  /** Unlike the RPC that lists alarms, a status does not go through the log. */
  private static List<AlarmMember> alarms(StatusResponse status) {
    try {
      List<AlarmMember> alarms = new ArrayList<>();
      for (String error : status.getErrorsList()) {
        if (error.contains("alarm:")) {
          alarms.add(TextFormat.parse(error, AlarmMember.class));
        }
      }
      return alarms;
    } catch (TextFormat.ParseException e) {
      throw Status.INTERNAL.withCause(e).asRuntimeException();
    }
  }

  @Override
  public String timeline() {
    String known = timeline;
    if (known == null) {
      known =
          callConsole(stub -> stub.members(MembersRequest.getDefaultInstance()))
              .map(MembersResponse::getTimeline)
              .orElse("");
      timeline = known;
    }
    return known;
  }

  @Override
  public RangeResponse scan(RangeRequest.Builder request) {
    return call(KVGrpc::newBlockingStub, SCAN_TIMEOUT, kv -> kv.range(request.build()));
  }

  @Override
  public boolean isCompacted(long revision) {
    try {
      var unused = count(RangeRequest.newBuilder().setRevision(revision).setSerializable(true));
      return false;
    } catch (StatusRuntimeException e) {
      if (StandbyException.is(e, EtcdError.COMPACTED)) {
        return true;
      }
      throw e;
    }
  }

  @Override
  public List<Long> leaseIds() {
    return call(
            LeaseGrpc::newBlockingStub,
            SCAN_TIMEOUT,
            stub -> stub.leaseLeases(LeaseLeasesRequest.getDefaultInstance()))
        .getLeasesList()
        .stream()
        .map(LeaseStatus::getID)
        .toList();
  }

  @Override
  public List<LeaseTimeToLiveResponse> timesToLive(Collection<Long> ids) {
    List<LeaseTimeToLiveResponse> leases = new ArrayList<>();
    for (List<Long> group : Iterables.partition(ids, CONCURRENT_LOOKUPS)) {
      leases.addAll(call(LeaseGrpc::newFutureStub, CALL_TIMEOUT, stub -> lookUp(stub, group)));
    }
    return leases;
  }

  private static List<LeaseTimeToLiveResponse> lookUp(
      LeaseGrpc.LeaseFutureStub stub, List<Long> ids) {
    List<Future<LeaseTimeToLiveResponse>> responses = new ArrayList<>();
    for (long id : ids) {
      responses.add(stub.leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(id).build()));
    }
    return responses.stream().map(StandbyCalls::await).toList();
  }

  @Override
  public AuthStatusResponse authStatus() {
    return call(
        AuthGrpc::newBlockingStub,
        CALL_TIMEOUT,
        stub -> stub.authStatus(AuthStatusRequest.getDefaultInstance()));
  }

  @Override
  public StandbyCommand.Quotas quotas() {
    StandbyCommand.Quotas.Builder quotas = StandbyCommand.Quotas.newBuilder();
    callConsole(stub -> stub.listQuotas(ListQuotasRequest.getDefaultInstance()))
        .map(ListQuotasResponse::getQuotasList)
        .orElse(List.of())
        .forEach(quota ->
            quotas
                .addQuotasBuilder()
                .setPrefix(quota.getPrefix())
                .setMaxBytes(quota.getMaxBytes())
                .setMaxKeys(quota.getMaxKeys()));
    return quotas.build();
  }

  @Override
  public @Nullable RevisionStampsResponse stamps(long first, long last) {
    if (!hasStamps || timeline().isEmpty()) {
      return null;
    }
    RevisionStampsRequest range =
        RevisionStampsRequest.newBuilder().setFirst(first).setLast(last).build();
    Optional<RevisionStampsResponse> stamps = callConsole(stub -> stub.revisionStamps(range));
    hasStamps = stamps.isPresent();
    return stamps.orElse(null);
  }

  @Override
  public boolean hasV2Keys() {
    if (Urls.isUnix(url)) {
      return false;
    }
    try {
      HttpURLConnection http =
          (HttpURLConnection) url.resolve("/v2/keys/").toURL().openConnection(Proxy.NO_PROXY);
      if (http instanceof HttpsURLConnection https) {
        https.setSSLSocketFactory(tls.forHttp());
      }
      http.setInstanceFollowRedirects(false);
      http.setConnectTimeout((int) CALL_TIMEOUT.toMillis());
      http.setReadTimeout((int) CALL_TIMEOUT.toMillis());
      try {
        return http.getResponseCode() == HttpURLConnection.HTTP_UNAUTHORIZED // it has v2 users
            || EtcdRelease.listsV2Keys(
                new String(http.getInputStream().readNBytes(1024), StandardCharsets.UTF_8));
      } finally {
        http.disconnect();
      }
    } catch (IOException | GeneralSecurityException noV2Api) {
      return false;
    }
  }

  @Override
  public void alarm(AlarmRequest.AlarmAction action, AlarmMember alarm) {
    AlarmRequest request =
        AlarmRequest.newBuilder()
            .setAction(action)
            .setAlarm(alarm.getAlarm())
            .setMemberID(alarm.getMemberID())
            .build();
    var unused = call(MaintenanceGrpc::newBlockingStub, CALL_TIMEOUT, stub -> stub.alarm(request));
  }

  @Override
  public Admission probeWrite() {
    try {
      var unused = call(KVGrpc::newBlockingStub, CALL_TIMEOUT, kv -> kv.txn(HARMLESS_WRITE));
      return Admission.ADMITTED;
    } catch (StatusRuntimeException e) {
      if (StandbyException.is(e, EtcdError.CORRUPT)) {
        return Admission.FENCED;
      }
      if (StandbyException.is(e, EtcdError.STANDBY)) {
        return Admission.STANDBY;
      }
      throw e;
    }
  }

  /** On this connection, the file would delay the events of a watch, and time out other calls. */
  @Override
  public SnapshotContents snapshot() throws IOException {
    try (GrpcSourceMember other = source.dial(url, round)) {
      other.logIn();
      ResponseHeader expected = header();
      ResponseHeader actual = other.header();
      if (actual.getClusterId() != expected.getClusterId()
          || actual.getRevision() < expected.getRevision()) {
        throw new StandbyException.Contradiction(
            "its URL leads to members with different histories");
      }
      return source.downloads().snapshot(other.channel());
    }
  }

  @Override
  public SourceWatch watch(long firstRevision, long copiedRevision) throws IOException {
    return source.watch(this, firstRevision, copiedRevision);
  }

  @Override
  public void close() {
    connection.close();
  }
}
