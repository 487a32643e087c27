package io.tidemark.watch.model;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * One response on a watch stream: a {@code WatchResponse} without the cluster and member IDs.
 * Immutable.
 */
public sealed interface WatchMessage {

  /** The watch ID of a progress notification that applies to every watcher of its stream. */
  long ALL_WATCHERS_ID = -1;

  /** Returns the revision for the response header. */
  long revision();

  /** Calls the method of {@code visitor} for this message type. */
  <R> R accept(Visitor<R> visitor);

  /** A visitor with one method per message type. */
  interface Visitor<R> {
    R created(Created message);

    R rejected(Rejected message);

    R canceled(Canceled message);

    R compacted(Compacted message);

    R failed(Failed message);

    R events(Events message);

    R progress(Progress message);
  }

  /** A watcher was created. {@code revision} is the store's revision at that time. */
  record Created(long watchId, long revision) implements WatchMessage {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.created(this);
    }
  }

  /**
   * A create request was rejected. Sent with {@code created} and {@code canceled} set and watch ID
   * -1.
   */
  record Rejected(String reason, long revision) implements WatchMessage {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.rejected(this);
    }
  }

  /** A watcher was canceled at the client's request. */
  record Canceled(long watchId, long revision) implements WatchMessage {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.canceled(this);
    }
  }

  /** A watcher was canceled because a revision that it needed was compacted. */
  record Compacted(long watchId, long compactRevision, long revision) implements WatchMessage {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.compacted(this);
    }
  }

  /**
   * The server canceled a watcher, for example because its client lost permission or a revision is
   * too large to send.
   */
  record Failed(long watchId, String reason, long revision) implements WatchMessage {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.failed(this);
    }
  }

  /**
   * The events of whole revisions, or a fragment of them. If {@code fragment} is true, the stream's
   * next message continues this batch.
   *
   * @param publishedNanos the {@link System#nanoTime} at which the apply thread published the first
   *     event, or {@link #FROM_HISTORY} if the watcher was not synced
   * @param perRevision whether each revision is a response of its own; see {@link #responses}
   */
  record Events(
      long watchId,
      long revision,
      List<EncodedEvent> events,
      boolean fragment,
      long publishedNanos,
      boolean perRevision)
      implements WatchMessage {
    public static final long FROM_HISTORY = Long.MIN_VALUE;

    /** Creates a message for a watcher that is catching up. */
    public Events(long watchId, long revision, List<EncodedEvent> events, boolean fragment) {
      this(watchId, revision, events, fragment, FROM_HISTORY, false);
    }

    /** Returns the responses in which the client receives these events. */
    public List<Events> responses() {
      if (!perRevision || events.get(0).revision() == revision) {
        return List.of(this);
      }
      List<Events> responses = new ArrayList<>(1);
      int first = 0;
      for (int end = 1; end <= events.size(); end++) {
        long current = events.get(first).revision();
        if (end == events.size() || events.get(end).revision() != current) {
          responses.add(
              new Events(
                  watchId, current, events.subList(first, end), false, publishedNanos, false));
          first = end;
        }
      }
      return responses;
    }

    /** Concatenates consecutive, unfragmented batches of one watcher into one response. */
    public static Events coalesce(List<Events> batches) {
      int size = 0;
      for (Events batch : batches) {
        size += batch.events.size();
      }
      List<EncodedEvent> all = new ArrayList<>(size);
      for (Events batch : batches) {
        all.addAll(batch.events);
      }
      Events last = batches.get(batches.size() - 1);
      return new Events(
          last.watchId,
          last.revision,
          Collections.unmodifiableList(all),
          false,
          batches.get(0).publishedNanos,
          false);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.events(this);
    }
  }

  /**
   * A progress notification: no more events at or below {@code revision} follow for the watcher, or
   * for any watcher if the ID is {@link #ALL_WATCHERS_ID}.
   */
  record Progress(long watchId, long revision) implements WatchMessage {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.progress(this);
    }
  }
}
