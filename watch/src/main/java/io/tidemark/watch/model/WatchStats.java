package io.tidemark.watch.model;

/**
 * A snapshot of the watch statistics. The three per-state gauges add up to {@code watchers}. The
 * stream, watcher and event gauges return to 0 when all streams are closed.
 *
 * @param streams open streams
 * @param watchers active watchers
 * @param synced watchers that are caught up
 * @param unsynced watchers that are catching up from the ring or from disk
 * @param victims watchers that wait for their client to read
 * @param queuedBytes heap of the cached events that clients have yet to take
 * @param pendingEvents cached events, counted for each watcher that has yet to send them
 * @param ringRevisions revisions in the revision ring
 * @param ringBytes bytes in the revision ring
 * @param events events sent since the start
 * @param compactCancels total number of watchers canceled by compaction
 * @param progressAllSent total number of progress requests that got a stream-wide notification
 * @param progressAllSkipped total number of progress requests that got no stream-wide notification
 * @param victimTransitions total number of times that a watcher became a victim
 * @param revisionsReadFromDisk total number of revisions read from disk for unsynced watchers
 */
public record WatchStats(
    int streams,
    int watchers,
    int synced,
    int unsynced,
    int victims,
    long queuedBytes,
    long pendingEvents,
    int ringRevisions,
    long ringBytes,
    long events,
    long compactCancels,
    long progressAllSent,
    long progressAllSkipped,
    long victimTransitions,
    long revisionsReadFromDisk) {}
