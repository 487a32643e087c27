package io.tidemark.watch.model;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** One response on a watch stream, before it gets cluster and member ids. Immutable. */
public sealed interface WatchMessage
    permits WatchMessage.Created,
        WatchMessage.Rejected,
        WatchMessage.Canceled,
        WatchMessage.Compacted,
        WatchMessage.Failed,
        WatchMessage.Events,
        WatchMessage.Progress {

  /** Watch id of a progress message that speaks for every watcher of its stream. */
  long ALL_WATCHERS_ID = -1;

  /** The revision of the response header. */
  long revision();

  /** Calls the method of {@code visitor} that belongs to this message. */
  <R> R accept(Visitor<R> visitor);

  /** One method per kind of message. */
  interface Visitor<R> {
    R created(Created message);

    R rejected(Rejected message);

    R canceled(Canceled message);

    R compacted(Compacted message);

    R failed(Failed message);

    R events(Events message);

    R progress(Progress message);
  }

  /** A watcher exists now; {@code revision} is the store's revision at its registration. */
  record Created(long watchId, long revision) implements WatchMessage {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.created(this);
    }
  }

  /** A create request was refused: goes out as created and canceled with watch id -1. */
  record Rejected(String reason, long revision) implements WatchMessage {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.rejected(this);
    }
  }

  /** The client's cancel request was carried out. */
  record Canceled(long watchId, long revision) implements WatchMessage {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.canceled(this);
    }
  }

  /** The watcher ended because a revision that it still needed was compacted. */
  record Compacted(long watchId, long compactRevision, long revision) implements WatchMessage {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.compacted(this);
    }
  }

  /** The watcher ended because the member can't give it what comes next. */
  record Failed(long watchId, String reason, long revision) implements WatchMessage {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.failed(this);
    }
  }

  /**
   * Events of whole revisions. With {@code fragment} more of the same list follows at once in the
   * stream's next message.
   */
  record Events(long watchId, long revision, List<EncodedEvent> events, boolean fragment)
      implements WatchMessage {
    /** One list made of several whole ones of one watcher, which follow each other. */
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
      return new Events(last.watchId, last.revision, Collections.unmodifiableList(all), false);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.events(this);
    }
  }

  /** Nothing at or below {@code revision} follows for the watcher, or {@link #ALL_WATCHERS_ID}. */
  record Progress(long watchId, long revision) implements WatchMessage {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.progress(this);
    }
  }
}
