package io.tidemark.server.service;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.tidemarkpb.ChangesCursor;
import io.tidemark.api.tidemarkpb.ChangesRequest;
import io.tidemark.api.tidemarkpb.ChildrenRequest;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.FormatRequest;
import io.tidemark.api.tidemarkpb.HistoryRequest;
import io.tidemark.api.tidemarkpb.HistoryResponse;
import io.tidemark.api.tidemarkpb.KeyVersion;
import io.tidemark.api.tidemarkpb.MemberStatus;
import io.tidemark.api.tidemarkpb.MemberView;
import io.tidemark.api.tidemarkpb.MembersRequest;
import io.tidemark.api.tidemarkpb.MembersResponse;
import io.tidemark.api.tidemarkpb.RevisionTimeRequest;
import io.tidemark.api.tidemarkpb.RevisionTimeResponse;
import io.tidemark.api.tidemarkpb.UsageCursor;
import io.tidemark.api.tidemarkpb.UsageRequest;
import io.tidemark.api.tidemarkpb.WatcherQuery;
import io.tidemark.common.concurrent.StepoutClock;
import io.tidemark.member.monitor.StatusReporter;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.stamp.RevisionSearch;
import io.tidemark.statemachine.stamp.RevisionStamp;
import io.tidemark.statemachine.stamp.StampTable;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Implements {@code tidemarkpb.Console}. By default, reads are serializable rather than
 * linearizable, because the console shows the state of the member that it is connected to.
 */
public record ConsoleService(
    ServiceContext context, StatusReporter statusReporter, Supplier<String> timeline) {
  private static final int MAX_VERSIONS = 100;
  private static final int DEFAULT_VERSIONS = 20;
  private static final int MAX_EXCLUDED_PREFIXES = 100;

  /** A soft limit on the size of a History response, because values may be large. */
  private static final int MAX_HISTORY_BYTES = 4 << 20;

  /** The search for a time yields its thread after this many rows, which take milliseconds. */
  private static final int STAMPS_PER_TASK = 10_000;

  public void register(MethodRegistry methodRegistry) {
    methodRegistry
        .addWithoutReadinessGate(
            ConsoleGrpc.getMembersMethod(),
            (request, responder) -> {
              if (request.getOutline() || !methodRegistry.readiness().isOpen()) {
                outline(responder);
              } else {
                context
                    .<MembersRequest>requiring(RequiredPermission.AUTHENTICATED, this::members)
                    .handle(request, responder);
              }
            })
        .add(ConsoleGrpc.getChildrenMethod(), this::children)
        .add(ConsoleGrpc.getUsageMethod(), this::usage)
        .add(ConsoleGrpc.getHistoryMethod(), this::history)
        .add(ConsoleGrpc.getChangesMethod(), this::changes)
        .add(ConsoleGrpc.getFormatMethod(), this::format)
        .add(ConsoleGrpc.getRevisionTimeMethod(), this::revisionTime);
    new QuotaRpcs(context).register(methodRegistry);
  }

  /**
   * Responds with the members that this one reaches. A login needs a quorum, so this needs none. It
   * tells no more than {@code /metrics} does, except for the names, which need a client certificate
   * if authentication is enabled.
   */
  private void outline(Responder responder) {
    boolean mayNameMembers =
        !statusReporter.mayRequireAuthentication()
            || Boolean.TRUE.equals(
                responder.attributes().get(CallAttributes.HAS_CLIENT_CERTIFICATE));
    MembersResponse.Builder response =
        MembersResponse.newBuilder().setHeader(context.header(0)).setOutline(true);
    for (MemberView view : statusReporter.clusterOutline()) {
      MemberView.Builder member = view.toBuilder();
      if (!mayNameMembers) {
        member.getMemberBuilder().clearName();
      }
      response.addMembers(member);
    }
    responder.sendAndClose(response.build());
  }

  /**
   * Responds with the status of every member. Any authenticated user may see it, but only root may
   * see the clients, and which keys are watched.
   */
  private void members(MembersRequest request, Responder responder) {
    if (request.hasWatchers()) {
      context.asRoot(this::watchers).handle(request.getWatchers(), responder);
      return;
    }
    boolean isRoot =
        context.authorizer().authorize(responder, RequiredPermission.ADMIN).rejection() == null;
    responder.startOperation(
        statusReporter::clusterStatus, views -> responder.sendAndClose(members(views, isRoot)));
  }

  private MembersResponse members(List<MemberView> views, boolean isRoot) {
    MembersResponse.Builder response =
        MembersResponse.newBuilder().setHeader(context.header(context.store().revision()));
    views.forEach(view -> response.addMembers(isRoot ? view : redact(view)));
    return response.setLeaderRevision(leaderRevision(views)).setTimeline(timeline.get()).build();
  }

  private void watchers(WatcherQuery query, Responder responder) {
    responder.startOperation(
        () -> statusReporter.clusterWatchers(new KeyRange(query.getKey(), query.getRangeEnd())),
        views -> responder.sendAndClose(members(views, true)));
  }

  /** Returns the revision of the leader of the highest term, or 0 if no such leader responded. */
  static long leaderRevision(List<MemberView> views) {
    long term = views.stream().mapToLong(view -> view.getStatus().getTerm()).max().orElse(0);
    return views.stream()
        .map(MemberView::getStatus)
        .filter(status -> status.getTerm() == term && status.getLeaderId() == status.getMemberId())
        .mapToLong(MemberStatus::getRevision)
        .max()
        .orElse(0);
  }

  private static MemberView redact(MemberView view) {
    MemberView.Builder copy = view.toBuilder();
    if (view.hasStatus()) {
      copy.getStatusBuilder().clearClients();
    }
    return copy.build();
  }

  private void children(ChildrenRequest request, Responder responder) {
    scanPrefix(
        request.getPrefix(),
        request.getSeparator(),
        request.getAfter().isEmpty() ? request.getPrefix() : request.getAfter(),
        responder,
        (view, readable) ->
            KeyTreeLister.list(view, readable, request).setHeader(context.header(view.revision())));
  }

  private void usage(UsageRequest request, Responder responder) {
    UsageCursor cursor = request.getCursor();
    if (request.hasCursor() && (cursor.getKey().isEmpty() || cursor.getRevision() <= 0)) {
      responder.fail(Status.INVALID_ARGUMENT.withDescription("console: cursor is incomplete"));
      return;
    }
    scanPrefix(
        request.getPrefix(),
        request.getSeparator(),
        request.hasCursor() ? cursor.getKey() : request.getPrefix(),
        responder,
        (view, readable) ->
            UsageCounter.count(view, readable, request, StepoutClock.nowMillis())
                .setHeader(context.header(view.revision())));
  }

  private void scanPrefix(
      ByteString prefix,
      ByteString separator,
      ByteString start,
      Responder responder,
      BiFunction<ReadView, ReadableKeys, Message.Builder> reader) {
    if (separator.isEmpty()) {
      responder.fail(Status.INVALID_ARGUMENT.withDescription("console: separator is not provided"));
      return;
    }
    if (!start.startsWith(prefix)) {
      // Otherwise the scan would start outside the range for which the permission is checked.
      responder.fail(
          Status.INVALID_ARGUMENT.withDescription("console: after does not start with prefix"));
      return;
    }
    ReadableKeys readable = new ReadableKeys(KeyRange.prefix(prefix));
    context.scan(
        false, readable, responder, view -> reader.apply(view, readable).build().toByteString());
  }

  private void history(HistoryRequest request, Responder responder) {
    if (request.getKey().isEmpty()) {
      responder.fail(EtcdError.EMPTY_KEY);
      return;
    }
    HistoryAccess access =
        new HistoryAccess(new KeyRange(request.getKey(), ByteString.EMPTY), false);
    context.scan(
        request.getLinearizable(),
        access,
        responder,
        view -> versions(view, request, access.showsWriterOf(request.getKey())).toByteString());
  }

  private HistoryResponse versions(ReadView view, HistoryRequest request, boolean showsWriter) {
    int limit = clampLimit(request.getLimit(), DEFAULT_VERSIONS, MAX_VERSIONS);
    HistoryResponse.Builder response =
        HistoryResponse.newBuilder()
            .setHeader(context.header(view.revision()))
            .setCompactRevision(view.compactRevision());
    int[] bytes = {0};
    view.forEachVersion(
        request.getKey(),
        request.getBefore(),
        version -> {
          if (response.getVersionsCount() == limit || bytes[0] > MAX_HISTORY_BYTES) {
            response.setMore(true);
            return false;
          }
          KeyVersion.Builder keyVersion =
              ChangeLister.stamped(
                  version.revision(), StampTable.find(view, version.revision()), showsWriter);
          if (version.kv() == null) {
            response.addVersions(keyVersion.setDeleted(true));
          } else {
            response.addVersions(keyVersion.setKv(version.kv()));
            view.reserveResponseBytes(2L * version.kv().getSerializedSize()); // as read and as sent
            bytes[0] += version.kv().getSerializedSize();
          }
          return true;
        });
    return response.build();
  }

  private void changes(ChangesRequest request, Responder responder) {
    ChangesCursor cursor = request.getCursor();
    long now = StepoutClock.nowMillis();
    long since = request.getSinceMillis();
    if (request.getKey().isEmpty()) {
      responder.fail(EtcdError.EMPTY_KEY);
    } else if (request.getExcludedPrefixesCount() > MAX_EXCLUDED_PREFIXES) {
      responder.fail(
          Status.INVALID_ARGUMENT.withDescription(
              "console: more than " + MAX_EXCLUDED_PREFIXES + " prefixes are excluded"));
    } else if (since < 0 || cursor.getRevision() < 0 || cursor.getSubRevision() < 0) {
      responder.fail(Status.INVALID_ARGUMENT.withDescription("console: negative time or revision"));
    } else if (request.hasCursor() || since == 0) {
      listChanges(request, cursor, responder);
    } else {
      // A time that is compacted or ambiguous gives revision 0. Each change is then judged by its
      // own time.
      search(
          new RevisionSearch(since, Math.max(since, now)),
          request.getLinearizable(),
          responder,
          (view, result) -> {
            ChangesCursor start =
                ChangesCursor.newBuilder().setRevision(result.revision() + 1).build();
            return () -> listChanges(request, start, responder);
          });
    }
  }

  private void listChanges(ChangesRequest request, ChangesCursor from, Responder responder) {
    KeyRange range = new KeyRange(request.getKey(), request.getRangeEnd());
    HistoryAccess access = new HistoryAccess(range, request.hasUser());
    context.scan(
        request.getLinearizable(),
        access,
        responder,
        view ->
            ChangeLister.list(view, access, request, from)
                .setHeader(context.header(view.revision()))
                .build()
                .toByteString());
  }

  private void format(FormatRequest request, Responder responder) {
    if (request.getKey().isEmpty()) {
      responder.fail(EtcdError.EMPTY_KEY);
      return;
    }
    context.scan(
        false,
        permissionChecker -> permissionChecker.checkRead(request.getKey(), ByteString.EMPTY),
        responder,
        view ->
            VersionFormatter.format(view, request, responder::isDone)
                .setHeader(context.header(view.revision()))
                .build()
                .toByteString());
  }

  /** Any authenticated user may call this, so the response names no user and no key. */
  private void revisionTime(RevisionTimeRequest request, Responder responder) {
    long now = StepoutClock.nowMillis();
    long time = request.getTimeMillis();
    if (request.getRevision() == 0 && time >= 0 && time <= now) {
      search(
          new RevisionSearch(time, now),
          request.getLinearizable(),
          responder,
          (view, result) ->
              result.ambiguity() == null
                  ? () -> responder.sendAndClose(describeRevision(view, result.revision(), now))
                  : () ->
                      responder.fail(
                          Status.FAILED_PRECONDITION.withDescription(result.ambiguity())));
    } else {
      context.scan(
          request.getLinearizable(),
          RequiredPermission.AUTHENTICATED,
          responder,
          view -> describeRevision(view, request.getRevision(), now).toByteString());
    }
  }

  /** Runs a search in steps, and then what {@code onResult} returns, while the view is open. */
  private void search(
      RevisionSearch search,
      boolean linearizable,
      Responder responder,
      BiFunction<ReadView, RevisionSearch.Result, Runnable> onResult) {
    context.startScan(
        linearizable,
        RequiredPermission.AUTHENTICATED,
        context.readHandler().newCall(responder),
        view -> {
          RevisionSearch.Result result = search.advance(view, STAMPS_PER_TASK);
          return result == null
              ? () -> search(search, false, responder, onResult)
              : onResult.apply(view, result);
        });
  }

  private RevisionTimeResponse describeRevision(ReadView view, long revision, long now) {
    RevisionStamp stamp = StampTable.find(view, revision);
    RevisionStamp oldest = StampTable.ceiling(view, 0);
    return RevisionTimeResponse.newBuilder()
        .setHeader(context.header(view.revision()))
        .setRevision(revision)
        .setTimeMillis(stamp == null ? 0 : stamp.timeMillis())
        .setNowMillis(now)
        .setTimeline(timeline.get())
        .setOldestTimeMillis(oldest == null ? 0 : oldest.timeMillis())
        .build();
  }

  /**
   * Returns the requested limit capped at {@code maxLimit}, or the default if it is 0 or negative.
   */
  static int clampLimit(int requested, int defaultLimit, int maxLimit) {
    return requested <= 0 ? defaultLimit : Math.min(requested, maxLimit);
  }
}
