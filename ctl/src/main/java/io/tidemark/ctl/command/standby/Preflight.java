package io.tidemark.ctl.command.standby;

import com.google.common.collect.Lists;
import com.google.errorprone.annotations.FormatMethod;
import com.google.protobuf.ByteString;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGetRequest;
import io.tidemark.api.etcdserverpb.AuthRoleListRequest;
import io.tidemark.api.etcdserverpb.AuthStatusRequest;
import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.clusterconfig.model.MemberLimits;
import io.tidemark.ctl.cli.ByteSize;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.standby.cluster.EtcdRelease;
import io.tidemark.statemachine.cluster.FenceAlarm;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Finds the settings and the data of a running etcd that would meet a difference or a limit of
 * Tidemark. Only reads. For one use; blocks.
 */
final class Preflight {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);
  private static final Pattern SUPPORTED = Pattern.compile("3\\.[567]\\..*");
  private static final long DEFAULT_QUOTA_BYTES = 2L << 30;
  private static final int LONG_KEY_BYTES = 1024;

  /** The quota of the smallest memory budget. */
  private static final int LEASES_OF_ANY_MEMBER = 78_643;

  /** etcd counts the rest of the range for each page, so the pages of all keys are large. */
  private static final int PAGE_KEYS = 10_000;

  private static final int PAGE_VALUES = 100;

  private final ClusterConnection source;
  private final List<String> findings = new ArrayList<>();
  private long keys;
  private long longKeys;
  private KeyValue largest = KeyValue.getDefaultInstance();

  Preflight(ClusterConnection source) {
    this.source = source;
  }

  /** Returns what to change or to consider, after {@link #run}. */
  List<String> findings() {
    return List.copyOf(findings);
  }

  /** Runs all checks, and returns a summary of the source. */
  String run() {
    StatusResponse status = source.maintenance().status(StatusRequest.getDefaultInstance());
    EtcdRelease release = new EtcdRelease(status.getVersion());
    // The next requests could harm such a release.
    release
        .refusal()
        .ifPresent(reason -> {
          throw new CommandException(CommandException.ERROR, GoFormat.escapeUnprintable(reason));
        });
    checkStatus(status);
    checkUsers(release);
    int leases =
        source.lease().leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesCount();
    if (leases > LEASES_OF_ANY_MEMBER) {
      add("%d leases: check the memory quota for leases against --memory-bytes.", leases);
    }
    checkKeys();
    return "Version %s, with %d keys and %d leases in %s. Each member of the standby needs at least %s of free disk space."
        .formatted(
            status.getVersion(),
            keys,
            leases,
            ByteSize.format(status.getDbSize()),
            ByteSize.format(4 * status.getDbSize()));
  }

  private void checkStatus(StatusResponse status) {
    if (!SUPPORTED.matcher(status.getVersion()).matches()) {
      add(
          "Standbys have been tested with etcd 3.5 to 3.7: rehearse with care, or migrate with a snapshot.");
    }
    long quota = Math.max(status.getDbSizeQuota(), status.getDbSize());
    if (quota > DEFAULT_QUOTA_BYTES) {
      add("The source may exceed the default quota: set --quota-backend-bytes=%d or more.", quota);
    }
    for (AlarmMember alarm :
        source.maintenance().alarm(AlarmRequest.getDefaultInstance()).getAlarmsList()) {
      if (FenceAlarm.isFence(alarm)) {
        add(
            "A standby has fenced this cluster: use that standby, or run `standby promote --abort` on it.");
        continue;
      }
      add("Member %x has a %s alarm: resolve it first.", alarm.getMemberID(), alarm.getAlarm());
    }
  }

  private void checkUsers(EtcdRelease release) {
    if (!source.auth().authStatus(AuthStatusRequest.getDefaultInstance()).getEnabled()) {
      return;
    }
    if (release.dropsPermissionsBehindAlarm()) {
      add(
          "Before 3.5.36, etcd lets any user change users and roles while it has an alarm, such as the fence of a promotion. The standby does not copy those changes. Upgrade the source first, or stop it right after the promotion.");
    }
    for (String role :
        source.auth().roleList(AuthRoleListRequest.getDefaultInstance()).getRolesList()) {
      List<Permission> permissions =
          source
              .auth()
              .roleGet(AuthRoleGetRequest.newBuilder().setRole(role).build())
              .getPermList();
      if (permissions.stream().anyMatch(each -> each.getPermType() == Permission.Type.WRITE)) {
        add(
            "The role %s may write keys that it may not read: grant readwrite if its transactions use prev_kv or a shared lease.",
            GoFormat.quote(role));
      }
    }
  }

  private void checkKeys() {
    RangeRequest.Builder request =
        RangeRequest.newBuilder()
            .setKey(ZERO)
            .setRangeEnd(ZERO)
            .setKeysOnly(true)
            .setLimit(PAGE_KEYS);
    RangeResponse page;
    do {
      page = source.kv().range(request.build());
      for (List<KeyValue> group : Lists.partition(page.getKvsList(), PAGE_VALUES)) {
        ByteString end = group.getLast().getKey().concat(ZERO);
        RangeRequest values =
            RangeRequest.newBuilder().setKey(group.getFirst().getKey()).setRangeEnd(end).build();
        source.kv().range(values).getKvsList().forEach(this::count);
        request.setKey(end);
      }
    } while (page.getMore());
    if (longKeys > 0) {
      add("%d keys are longer than 1 KiB: check the memory quota for long keys.", longKeys);
    }
    if (largest.getSerializedSize() > MemberLimits.DEFAULT_MAX_REQUEST_BYTES) {
      add(
          "The key %s has %s: raise --max-request-bytes, whose limit is %s.",
          GoFormat.quote(largest.getKey()),
          ByteSize.format(largest.getSerializedSize()),
          ByteSize.format(MemberLimits.MAX_REQUEST_BYTES_LIMIT));
    }
  }

  private void count(KeyValue kv) {
    keys++;
    longKeys += kv.getKey().size() > LONG_KEY_BYTES ? 1 : 0;
    largest = kv.getSerializedSize() > largest.getSerializedSize() ? kv : largest;
  }

  @FormatMethod
  private void add(String format, Object... arguments) {
    findings.add(String.format(Locale.ROOT, format, arguments));
  }
}
