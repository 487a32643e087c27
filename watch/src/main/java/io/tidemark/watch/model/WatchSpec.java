package io.tidemark.watch.model;

import io.tidemark.mvcc.model.KeyRange;

/**
 * The parameters of a watcher; the counterpart of etcd's {@code WatchCreateRequest}.
 *
 * @param range the keys to watch; the caller has already replaced an empty key with one zero byte
 * @param startRevision the first revision to deliver; 0 means after the current revision, and a
 *     negative value is rejected
 * @param watchId the ID chosen by the client, or 0 to have one assigned
 * @param progressNotify whether to send periodic progress notifications while idle
 * @param noPut whether to filter out PUT events
 * @param noDelete whether to filter out DELETE events
 * @param prevKv whether to include the previous key-value in each event that has one
 * @param fragment whether a large batch may be split into several responses
 * @param options the options that etcd does not have
 */
public record WatchSpec(
    KeyRange range,
    long startRevision,
    long watchId,
    boolean progressNotify,
    boolean noPut,
    boolean noDelete,
    boolean prevKv,
    boolean fragment,
    WatchOptions options) {

  /** Returns a spec with the given range and start revision and default options. */
  public static WatchSpec of(KeyRange range, long startRevision) {
    return new WatchSpec(
        range, startRevision, 0, false, false, false, false, false, WatchOptions.DEFAULT);
  }
}
