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
 * @param arrivals everything that came, in order
 * @param end the status that ended it; empty if its client did
 * @param dueRevision a revision that the member had applied while the stream was open, and that the
 *     client then waited for every watch to reach; 0 if it did not wait
 */
public record WatchRecording(
    int member,
    Purpose purpose,
    List<WatchCreateRequest> requests,
    List<TimedResponse> arrivals,
    String end,
    long dueRevision) {
  /** The watch ID of a progress notification for the whole stream. */
  private static final long ALL_WATCHES = -1;

  public WatchRecording {
    requests = List.copyOf(requests);
    arrivals = List.copyOf(arrivals);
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
    return arrivals.stream().map(TimedResponse::response).toList();
  }

  /**
   * The watches that have not reached {@link #dueRevision}, by an event or a progress notification.
   * None if the stream ended by itself, since the client then knows that it must watch again.
   */
  public List<WatchCreateRequest> pendingWatches() {
    if (dueRevision == 0 || !end.isEmpty()) {
      return List.of();
    }
    return requests.stream().filter(request -> position(request) < dueRevision).toList();
  }

  /** The revision up to which a watch claims to be complete; 0 before it is created. */
  private long position(WatchCreateRequest request) {
    boolean created = false;
    long position = 0;
    for (WatchResponse response : responses()) {
      boolean own = response.getWatchId() == request.getWatchId();
      long header = response.getHeader().getRevision();
      if (response.getCreated()) {
        if (own) {
          created = true;
          position = request.getStartRevision() == 0 ? header : request.getStartRevision() - 1;
        }
      } else if (created && (own || response.getWatchId() == ALL_WATCHES)) {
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
    for (int i = arrivals.size() - 1; i >= 0; i--) {
      WatchResponse response = arrivals.get(i).response();
      if (response.getEventsCount() > 0) {
        return response.getEvents(response.getEventsCount() - 1).getKv().getModRevision();
      }
    }
    return 0;
  }
}
