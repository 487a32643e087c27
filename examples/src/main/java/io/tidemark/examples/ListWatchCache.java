package io.tidemark.examples;

import static io.tidemark.examples.JetcdSupport.await;
import static io.tidemark.examples.JetcdSupport.bytes;
import static io.tidemark.examples.JetcdSupport.text;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * An in-memory cache of a key prefix, using the list-then-watch pattern of Kubernetes informers. It
 * lists the prefix at one revision and watches from the next, so no change is missed or applied
 * twice. If the history that it needs has been compacted, it lists again.
 *
 * <p>The {@link #onChange} callback signals that something changed, and the listener then reads
 * {@link #contents}. One callback may cover many changes, and one change may cause two callbacks.
 *
 * <p>Thread-safe. The listener runs on the jetcd client's thread and must not block.
 */
public final class ListWatchCache implements AutoCloseable {
  private final Client client;
  private final String prefix;
  private final Runnable onChange;
  private Map<String, String> contents = new HashMap<>();
  private long revision;
  private Watch.Watcher watcher;
  private int generation;
  private boolean closed;

  /** Creates the cache. Blocks until the initial list has been loaded. */
  public ListWatchCache(Client client, String prefix, Runnable onChange) {
    this.client = client;
    this.prefix = prefix;
    this.onChange = onChange;
    list();
    onChange.run();
  }

  private synchronized void list() {
    GetResponse all =
        await(client.getKVClient().get(bytes(prefix), GetOption.builder().isPrefix(true).build()));
    Map<String, String> fresh = new HashMap<>();
    for (KeyValue kv : all.getKvs()) {
      fresh.put(text(kv.getKey()), text(kv.getValue()));
    }
    contents = fresh;
    revision = all.getHeader().getRevision();
    watch();
  }

  private void watch() {
    int watchGeneration = ++generation;
    WatchOption option =
        WatchOption.builder()
            .isPrefix(true)
            .withRevision(revision + 1)
            .withProgressNotify(true)
            .build();
    watcher =
        client
            .getWatchClient()
            .watch(
                bytes(prefix),
                option,
                Watch.listener(
                    response -> onWatchResponse(watchGeneration, response),
                    cause -> onWatchError(watchGeneration)));
  }

  private void onWatchResponse(int watchGeneration, WatchResponse response) {
    synchronized (this) {
      if (watchGeneration != generation) {
        return; // stale watch: a later list has superseded it
      }
      for (WatchEvent event : response.getEvents()) {
        KeyValue kv = event.getKeyValue();
        if (event.getEventType() == WatchEvent.EventType.DELETE) {
          contents.remove(text(kv.getKey()));
        } else {
          contents.put(text(kv.getKey()), text(kv.getValue()));
        }
        revision = kv.getModRevision();
      }
      if (response.getEvents().isEmpty()) {
        revision = Math.max(revision, response.getHeader().getRevision()); // progress notification
      }
    }
    if (!response.getEvents().isEmpty()) {
      onChange.run();
    }
  }

  /**
   * Lists again after an error that jetcd cannot recover from, such as a compacted revision. jetcd
   * handles lost connections itself.
   */
  private void onWatchError(int watchGeneration) {
    Thread relistThread = new Thread(() -> relist(watchGeneration), "relist");
    relistThread.setDaemon(true);
    relistThread.start();
  }

  private void relist(int watchGeneration) {
    synchronized (this) {
      while (!closed && watchGeneration == generation) {
        try {
          watcher.close();
          list();
        } catch (IllegalStateException failure) {
          backOff();
        }
      }
      if (closed) {
        return;
      }
    }
    onChange.run();
  }

  private synchronized void backOff() {
    try {
      wait(1_000);
    } catch (InterruptedException e) {
      closed = true;
      Thread.currentThread().interrupt();
    }
  }

  /** Returns a consistent copy of all keys and values under the prefix. */
  public synchronized SortedMap<String, String> contents() {
    return new TreeMap<>(contents);
  }

  /** Returns a lower bound for the revision of {@link #contents}. */
  public synchronized long revision() {
    return revision;
  }

  @Override
  public synchronized void close() {
    closed = true;
    watcher.close();
  }
}
