package io.tidemark.jetcd.cache;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdExceptionFactory;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One watch stream, which passes responses from jetcd's threads to the cache's thread.
 *
 * <p>The session ignores everything after the first error. jetcd reconnects by itself, but resumes
 * from the header revision of the "created" response, and so skips the events of a watcher that was
 * still catching up. jetcd has no flow control either, so the session also ends when its buffer is
 * full.
 */
final class WatchSession implements Watch.Listener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ListWatchCache.class);
  private static final long MAX_BUFFERED_BYTES = 16 << 20;
  private static final long OBJECT_OVERHEAD_BYTES = 512;

  /** The responses since the last batch. If the session has ended without error, it overflowed. */
  record Batch(List<WatchResponse> responses, boolean ended, @Nullable Throwable error) {}

  private final Runnable wakeUp;
  private Watch.@Nullable Watcher watcher;

  // Guarded by this. jetcd calls the listener under its own lock, so never call jetcd under ours.
  private List<WatchResponse> responses = new ArrayList<>();
  private long bufferedBytes;
  private boolean ended;
  private @Nullable Throwable error;

  WatchSession(Runnable wakeUp) {
    this.wakeUp = wakeUp;
  }

  void open(Watch client, ByteSequence key, WatchOption option) {
    watcher = client.watch(key, option, this);
  }

  @Override
  public synchronized void onNext(WatchResponse response) {
    if (ended) {
      return;
    }
    responses.add(response);
    bufferedBytes += OBJECT_OVERHEAD_BYTES;
    for (WatchEvent event : response.getEvents()) {
      bufferedBytes += OBJECT_OVERHEAD_BYTES + event.getKeyValue().getKey().size();
      bufferedBytes += event.getKeyValue().getValue().size();
    }
    ended = bufferedBytes > MAX_BUFFERED_BYTES;
    wakeUp.run();
  }

  @Override
  public synchronized void onError(Throwable cause) {
    if (!ended) {
      ended = true;
      error = cause;
      wakeUp.run();
    }
  }

  @Override
  public void onCompleted() {
    onError(EtcdExceptionFactory.newEtcdException(ErrorCode.UNAVAILABLE, "the watch stream ended"));
  }

  synchronized boolean hasBatch() {
    return ended || !responses.isEmpty();
  }

  synchronized Batch takeBatch() {
    Batch batch = new Batch(responses, ended, error);
    responses = new ArrayList<>();
    bufferedBytes = 0;
    return batch;
  }

  void requestProgress() {
    try {
      if (watcher != null) {
        watcher.requestProgress();
      }
    } catch (RuntimeException e) {
      LOG.debug("a progress request raced with the end of the stream", e);
    }
  }

  @Override
  public void close() {
    if (watcher != null) {
      watcher.close();
    }
  }
}
