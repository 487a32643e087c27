package io.tidemark.tools.chaos.load;

import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import java.util.List;

/**
 * The immutable history of one watch stream.
 *
 * @param member the index of the member that served the stream
 * @param purpose why the stream was opened
 * @param requests the watches on the stream, each with an explicit watch ID
 * @param timedResponses all responses, in order
 * @param endStatus the status that terminated the stream, or empty if the client closed it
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

  /** Why a stream was opened. */
  public enum Purpose {
    /**
     * Opened by {@link EventLogRecorder} to record all events, which the checkers use as their
     * reference.
     */
    EVENT_LOG,
    /** Opened by an ordinary workload client. */
    CLIENT
  }

  /** A response and its arrival time, from {@link System#nanoTime}. */
  public record TimedResponse(long nanos, WatchResponse response) {}

  /** Returns the responses without their arrival times. */
  public List<WatchResponse> responses() {
    return timedResponses.stream().map(TimedResponse::response).toList();
  }

  /**
   * Returns the watches that have not reached {@link #expectedRevision} through an event or a
   * progress notification. Returns none if the stream terminated, because the client then knows
   * that it must watch again.
   */
  public List<WatchCreateRequest> pendingWatches() {
    if (expectedRevision == 0 || !endStatus.isEmpty()) {
      return List.of();
    }
    return requests.stream()
        .filter(request -> progressRevision(request) < expectedRevision)
        .toList();
  }

  /**
   * Returns the revision that a watch has reached according to its start revision, events and
   * progress notifications, or 0 if it was not created.
   */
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
}
