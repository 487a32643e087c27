/**
 * Delivers the events of the MVCC store to watchers; the counterpart of etcd's {@code
 * watchableStore}. The entry points are {@link io.tidemark.watch.WatchableStore}, which {@code
 * member} feeds with new revisions, and {@link io.tidemark.watch.WatchStream}, which {@code server}
 * polls for responses. The module depends on {@code mvcc} and on the {@code mvccpb} messages. It
 * must not depend on gRPC, Raft or the state machine.
 *
 * <p>An active watcher is in one of three states. A <em>synced</em> watcher receives new revisions
 * as they are dispatched. An <em>unsynced</em> watcher is behind and is catching up from the
 * revision ring or from disk. A <em>victim</em> did not take its events before they left the cache,
 * and waits until its stream has room. {@code WatcherRegistry} makes every state transition.
 *
 * <p>A stream holds no events. Its {@code StreamCursor} refers to {@code CachedEvents}, which all
 * watchers of a shard share, and hands the transport as many bytes as that asks for. A revision
 * that is too large to load is a {@code LargeRevision}: it is measured, and then read in chunks.
 *
 * <p>Catch-up tasks are scheduled fairly among clients and priorities. A watcher with the coalesce
 * option has the same states and limits as any other. Coalescing ({@code NewestEvents}) only
 * removes events from the batches that it reads from history.
 *
 * <h2>Threads</h2>
 *
 * <ul>
 *   <li>The <b>apply thread</b> calls {@code notify(batches)}, {@code onCompaction}, {@code
 *       permissionsChanged} and {@code restore}. These calls do not block and touch no watcher, so
 *       their cost does not depend on the number of watchers.
 *   <li>The streams of each <b>event loop</b> form a shard. Shards share the ring, the encoded
 *       events, the memory limits and the counters.
 *   <li>That loop is the shard's <b>dispatcher thread</b>, and owns its streams, cached events and
 *       watchers. It handles requests as it reads them. Each iteration of {@code WatchDispatcher}
 *       does a bounded amount of the other work. It never reads from disk.
 *   <li>The <b>catch-up threads</b> run up to two {@code CatchUpTask}s of each shard at a time,
 *       which read the ring or the store.
 * </ul>
 *
 * <h2>Subpackages</h2>
 *
 * <ul>
 *   <li>{@code model}: requests, responses, limits and statistics.
 *   <li>{@code index}: matching of events to watchers, by key and by interval tree.
 *   <li>{@code history}: the ring of recent revisions, and access to older ones in the store.
 * </ul>
 *
 * <h2>Mapping to etcd</h2>
 *
 * <table>
 *   <caption>Names in etcd's {@code watchableStore} and their counterparts here</caption>
 *   <tr><th>etcd</th><th>here</th><th>difference and why</th></tr>
 *   <tr>
 *     <td>{@code watchableStore}</td>
 *     <td>{@code WatchableStore}</td>
 *     <td>Does not wrap the store, and has no store-wide mutex: one thread owns each watcher, so
 *         that no watcher can delay a write.</td>
 *   </tr>
 *   <tr>
 *     <td>{@code notify}</td>
 *     <td>{@code WatchableStore.notify(batches)}, {@code SyncedWatcherNotifier.notifySynced()}</td>
 *     <td>etcd matches and sends at the end of the write transaction. Here the apply thread only
 *         appends to {@code RevisionRing}. The dispatcher matches up to 64 revisions per iteration
 *         and offers one batch per watcher, which is sent as one response per revision.
 *         If a revision has left the ring, the synced watchers that it may affect become
 *         unsynced.</td>
 *   </tr>
 *   <tr>
 *     <td>{@code watcherGroup}</td>
 *     <td>{@code WatcherGroup}, {@code WatcherSet}</td>
 *     <td>Also a map of single keys plus an interval tree. Watchers with the same range, filters
 *         and {@code prev_kv} option share a {@code WatcherSet}, so an event is matched once for
 *         all of them.</td>
 *   </tr>
 *   <tr>
 *     <td>{@code synced}</td>
 *     <td>{@code WatcherRegistry.synced}</td>
 *     <td>Synced means caught up with {@code notifiedRevision}, which can trail the store's
 *         revision because notification is asynchronous.</td>
 *   </tr>
 *   <tr>
 *     <td>{@code unsynced}</td>
 *     <td>{@code WatcherRegistry.unsynced}, an {@code UnsyncedWatcherGroup}</td>
 *     <td>Ordered by {@code minRev} instead of by key, and includes the victims, so that a
 *         compaction finds the watchers it cancels without visiting the others.</td>
 *   </tr>
 *   <tr>
 *     <td>{@code victims}</td>
 *     <td>{@code StreamCursor.onEvicted}, {@code WatcherRegistry.markVictim}</td>
 *     <td>etcd keeps the undelivered events with the victim. Here a victim keeps only its {@code
 *         minRev} and reads the events again, which bounds the memory of a slow client. Those that
 *         are compacted meanwhile come from {@code RetainedHistory}.</td>
 *   </tr>
 *   <tr>
 *     <td>{@code moveVictims}, {@code syncVictimsLoop}</td>
 *     <td>{@code WatchDispatcher.resume}</td>
 *     <td>There is no retry timer. A victim becomes unsynced when the transport polls its
 *         stream again.</td>
 *   </tr>
 *   <tr>
 *     <td>{@code syncWatchers}</td>
 *     <td>{@code UnsyncedWatcherSyncer.syncWatchers()}, {@code CatchUpTask}</td>
 *     <td>A task serves up to 8,192 watchers of one priority with similar {@code minRev} in one
 *         bounded scan, and
 *         holds no lock that a write needs. Watchers at most 256 revisions behind are served from
 *         the ring, if it has those revisions, on the dispatcher thread, so that they can become
 *         synced while writes continue.</td>
 *   </tr>
 *   <tr>
 *     <td>{@code syncWatchersLoop}</td>
 *     <td>{@code WatchDispatcher}</td>
 *     <td>etcd polls every 100 ms. Here the dispatcher calls {@code syncWatchers()} in every
 *         iteration and wakes the workers when it submits a task, so catching up starts as soon as
 *         a worker is free.</td>
 *   </tr>
 *   <tr>
 *     <td>{@code minRev}</td>
 *     <td>{@code Watcher.minRev}</td>
 *     <td>The same meaning: the lowest revision that the watcher still accepts. It falls back only
 *         to an event that was evicted before it was sent.
 *         For a synced watcher it advances only when the watcher receives events, so that a revision
 *         costs nothing for the watchers it does not match.</td>
 *   </tr>
 *   <tr>
 *     <td>{@code progress}</td>
 *     <td>{@code ProgressNotifier.progress}, {@code StreamCursor.offerProgress}</td>
 *     <td>The periodic notification for idle, synced watchers. The dispatcher keeps the timers,
 *         instead of the gRPC stream, and reports {@code notifiedRevision}, so that progress is
 *         never ahead of events.</td>
 *   </tr>
 *   <tr>
 *     <td>{@code progressAll}</td>
 *     <td>{@code WatchStream.requestProgressAll()}, {@code ProgressNotifier}, {@code
 *         StreamCursor.offerProgressAll}</td>
 *     <td>Waits until the revision at which it was requested has been offered to every watcher.
 *         The cursor sends it between the events up to that revision and the later
 *         ones. If a watcher has never been synced, the others get
 *         individual progress responses, at most once per 100 ms; etcd sends nothing.</td>
 *   </tr>
 *   <tr>
 *     <td>{@code chanBufLen}</td>
 *     <td>{@code WatchLimits.maxCachedBytes}, {@code CachedEvents}</td>
 *     <td>etcd limits the number of responses per stream. Here a stream has no queue. Events
 *         are evicted after a second without a reader, or when the cache of all streams is full.</td>
 *   </tr>
 *   <tr>
 *     <td>{@code Restore}</td>
 *     <td>{@code WatchableStore.restore()}, {@code WatcherRegistry.markUnsynced}</td>
 *     <td>Called after a snapshot has replaced the store; it does not replace the store itself. It
 *         resets the ring, and the dispatcher then moves the synced watchers that missed revisions
 *         to the unsynced state, or cancels them if those revisions are compacted. Watchers of a
 *         future revision stay synced.</td>
 *   </tr>
 * </table>
 */
@NullMarked
package io.tidemark.watch;

import org.jspecify.annotations.NullMarked;
