package io.tidemark.common.flow;

import java.util.Locale;

/** A resource limit at which a member {@linkplain ClientAccount#recordRejection rejects} work. */
public enum Limit {
  /** The pool for connections, streams, watchers, requests and unsent responses. */
  CLIENT_MEMORY(
      "the client that holds the most loses a connection: check that client, give the member more memory, or close unused connections, streams and watchers"),
  /** The size of one response that is built on the heap. */
  RESPONSE_SIZE("read in pages, or give the member more memory"),
  /** What one write may contain or read. */
  WRITE_SIZE("split the request"),
  /** The quotas for leases, users and roles, members and alarms, and long keys. */
  MEMORY_QUOTA("delete what the client's error names, or give the members more memory"),
  /** The size of the database. */
  STORAGE_QUOTA("delete keys and compact, or raise --quota-backend-bytes"),
  /** The size or the number of the keys below one prefix. */
  PREFIX_QUOTA(
      "delete keys below the prefix and compact, or raise its quota with `tidemarkctl quota set`"),
  /** Work that continues after its call has ended. */
  PENDING_WORK("check the leader and the disks, or make the client cancel fewer calls");

  private final String remedy;

  Limit(String remedy) {
    this.remedy = remedy;
  }

  /** Returns the name in logs and metrics. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  String remedy() {
    return remedy;
  }
}
