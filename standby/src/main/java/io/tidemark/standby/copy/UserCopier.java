package io.tidemark.standby.copy;

import io.tidemark.api.etcdserverpb.AuthStatusResponse;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.backup.SnapshotContents;
import io.tidemark.standby.cluster.LocalCluster;
import io.tidemark.standby.cluster.SourceConnection;
import io.tidemark.standby.cluster.StandbyException;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.cluster.FenceAlarm;
import java.io.IOException;

/** Copies the users and roles of the source. Only a snapshot has the password hashes. Blocks. */
public record UserCopier(SourceConnection source) {
  /** Why a standby with an open client port may not copy a source without users. */
  public static final String UNPROTECTED =
      "the source admits only clients with a certificate, but this standby would show its keys to anyone, and let anyone fence it; serve the standby's client URLs with https, --client-cert-auth and --trusted-ca-file, or enable authentication on the source";

  /** Fails if the standby would publish a source that only its client certificates protect. */
  static void requireProtection(SourceConnection source) {
    if (source.local().settings().exposesSource() && !hasUsers(source)) {
      throw new StandbyException(UNPROTECTED);
    }
  }

  /** Returns whether the source has authentication enabled. */
  public static boolean hasUsers(SourceConnection source) {
    source.release().refusal().ifPresent(StandbyException::refuse);
    return source.member().authStatus().getEnabled();
  }

  /** Copies the users if they have changed. Returns false if the changes may not be copied. */
  public boolean level() throws IOException {
    AuthStatusResponse status = source.member().authStatus();
    if (source.local().settings().exposesSource() && !status.getEnabled()) {
      throw new StandbyException(UNPROTECTED);
    }
    if (!isBehind(status.getAuthRevision(), status.getEnabled())) {
      return true;
    }
    if (isUnchecked()) {
      return false;
    }
    try (SnapshotContents snapshot =
        SnapshotLoader.download(source, "users or roles have changed")) {
      if (!copy(snapshot.auth())) {
        return false;
      }
    }
    if (isBehind(status.getAuthRevision(), status.getEnabled())) {
      throw new StandbyException("the source's snapshot lacks the last change of users or roles");
    }
    return true;
  }

  /** Like {@link #level}, with the users of a snapshot that has just been downloaded. */
  boolean copy(StandbyCommand.Auth auth) {
    LocalCluster local = source.local();
    if (local.settings().exposesSource() && !auth.getEnabled()) {
      throw new StandbyException(UNPROTECTED);
    }
    if (!isBehind(auth.getRevision(), auth.getEnabled())) {
      return true;
    }
    if (isUnchecked()) {
      return false;
    }
    local.propose(StandbyCommand.newBuilder().setAuth(auth));
    return true;
  }

  private AuthState copied() {
    return source.local().store().authStore().state();
  }

  private boolean isBehind(long revision, boolean enabled) {
    AuthState copied = copied();
    return revision > copied.revision()
        || (revision == copied.revision() && enabled && !copied.isEnabled());
  }

  /** Returns whether a fence may have let any user of the source make itself root. */
  private boolean isUnchecked() {
    return source.release().dropsPermissionsBehindAlarm()
        && copied().isEnabled()
        && (source.member().state().alarms().stream().anyMatch(FenceAlarm::isFence)
            || source.local().progress().promoting());
  }
}
