package io.tidemark.it.recording;

import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import java.util.List;

/**
 * One watch stream from its start to its end.
 *
 * @param member whose stream
 * @param purpose who watched, and what for
 * @param requests the watches on it; each names its id
 * @param timedResponses everything that came, in order
 * @param endStatus the status that ended it; empty if its client did
 * @param expectedRevision a revision that the member had applied while the stream was open, and
 *     that the client then waited for every watch to reach; 0 if it did not wait
 */
public record WatchRecording(
    int member,
    Purpose purpose,
    List<WatchCreateRequest> requests,
    List<TimedResponse> timedResponses,
    String endStatus,
    long expectedRevision) {
  /** The watch ID of a progress notification for the whole stream. */
  private static final long ALL_WATCHES = -1;

  public WatchRecording {
    requests = List.copyOf(requests);
    timedResponses = List.copyOf(timedResponses);
  }

  /** Why somebody watches. */
  public enum Purpose {
    /** The account of everything that happened, part of it. */
    ACCOUNT,
    /** A client among others. */
    CLIENT
  }

  /** One answer and when it came, by this JVM's monotonic clock. */
  public record TimedResponse(long nanos, WatchResponse response) {}

  /** The answers alone. */
  public List<WatchResponse> responses() {
    return timedResponses.stream().map(TimedResponse::response).toList();
  }

  /**
   * The watches that have not reached {@link #expectedRevision}, by an event or a progress
   * notification. None if the stream ended by itself, since the client then knows that it must
   * watch again.
   */
  public List<WatchCreateRequest> pendingWatches() {
    if (expectedRevision == 0 || !endStatus.isEmpty()) {
      return List.of();
    }
    return requests.stream()
        .filter(request -> progressRevision(request) < expectedRevision)
        .toList();
  }

  /** The revision up to which a watch claims to be complete; 0 before it is created. */
  private long progressRevision(WatchCreateRequest request) {
    boolean created = false;
    long position = 0;
    for (WatchResponse response : responses()) {
      boolean sameWatch = response.getWatchId() == request.getWatchId();
      long header = response.getHeader().getRevision();
      if (response.getCreated()) {
        if (sameWatch) {
          created = true;
          position = request.getStartRevision() == 0 ? header : request.getStartRevision() - 1;
        }
      } else if (created && (sameWatch || response.getWatchId() == ALL_WATCHES)) {
        int events = response.getEventsCount();
        long reached =
            events == 0 ? header : response.getEvents(events - 1).getKv().getModRevision();
        position = Math.max(position, reached);
      }
    }
    return position;
  }

  /** The newest revision among its events; 0 without any. */
  public long lastRevision() {
    for (int i = timedResponses.size() - 1; i >= 0; i--) {
      WatchResponse response = timedResponses.get(i).response();
      if (response.getEventsCount() > 0) {
        return response.getEvents(response.getEventsCount() - 1).getKv().getModRevision();
      }
    }
    return 0;
  }
}
