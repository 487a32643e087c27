package io.tidemark.standby.cluster;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AuthStatusResponse;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.tidemarkpb.RevisionStampsResponse;
import io.tidemark.backup.SnapshotContents;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The calls that a standby makes on one connection to its source. Thread-safe. */
public interface SourceMember extends AutoCloseable {
  /** The first key, and as a range end, the end of all keys. */
  ByteString ZERO = ByteString.copyFrom(new byte[1]);

  /**
   * What the member has applied.
   *
   * @param sizeInUse the bytes of its store
   */
  record State(String version, long logIndex, long sizeInUse, List<AlarmMember> alarms) {}

  /** What becomes of a write. */
  enum Admission {
    ADMITTED,
    /** A CORRUPT alarm has rejected it. */
    FENCED,
    /** The source is a standby itself. */
    STANDBY
  }

  /** Logs in, if the standby has a password and has not. Adds an entry to the source's log. */
  void logIn();

  /** Returns the header of a linearizable read. */
  ResponseHeader header();

  /** Adds no entry to the source's log. */
  State state();

  /** Returns the ID that a restore of Tidemark changes, or an empty string for etcd. */
  String timeline();

  /** Runs a read that may pass many keys. */
  RangeResponse scan(RangeRequest.Builder request);

  /** Returns whether the member has compacted a revision that it has reached. */
  boolean isCompacted(long revision);

  /** Returns the IDs of the leases that the member has applied. */
  List<Long> leaseIds();

  /** Returns the times of leases. The granted TTL is 0 for those that have ended. */
  List<LeaseTimeToLiveResponse> timesToLive(Collection<Long> ids);

  /** Adds an entry to the log of etcd. */
  AuthStatusResponse authStatus();

  /** Returns the quotas of prefixes, which only Tidemark has. */
  StandbyCommand.Quotas quotas();

  /** Returns the first times and users in a closed range, or null if the source records none. */
  @Nullable RevisionStampsResponse stamps(long first, long last);

  /** Returns whether an etcd 3.5 serves keys through its v2 API. */
  boolean hasV2Keys();

  void alarm(AlarmRequest.AlarmAction action, AlarmMember alarm);

  /** Sends a write through the source's log that changes nothing if it is admitted. */
  Admission probeWrite();

  /** Downloads a snapshot with everything that the source has acknowledged so far. */
  SnapshotContents snapshot() throws IOException;

  /**
   * Starts to receive all changes from a revision on, whether or not they are taken.
   *
   * @param copiedRevision the last revision that the standby does not need from this watch
   */
  SourceWatch watch(long firstRevision, long copiedRevision) throws IOException;

  @Override
  void close();
}
