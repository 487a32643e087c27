package io.tidemark.watch.model;

import com.google.protobuf.ByteString;
import java.util.List;

/**
 * One message of a watch stream, or a part of one: a {@code WatchResponse} without the cluster and
 * member IDs. Immutable.
 */
public sealed interface WatchMessage {

  /** The watch ID of a progress notification that applies to every watcher of its stream. */
  long ALL_WATCHERS_ID = -1;

  /** Returns the revision for the response header. */
  long revision();

  /** A watcher was created. {@code revision} is the store's revision at that time. */
  record Created(long watchId, long revision) implements WatchMessage {}

  /**
   * A create request was rejected. Sent with {@code created} and {@code canceled} set and watch ID
   * -1.
   */
  record Rejected(String reason, long revision) implements WatchMessage {}

  /** A watcher was canceled at the client's request. */
  record Canceled(long watchId, long revision) implements WatchMessage {}

  /** A watcher was canceled because a revision that it needed was compacted. */
  record Compacted(long watchId, long compactRevision, long revision) implements WatchMessage {}

  /**
   * The server canceled a watcher, for example because its client lost permission or a revision is
   * too large to send.
   */
  record Failed(long watchId, String reason, long revision) implements WatchMessage {}

  /**
   * The events of whole revisions, or a fragment of them. If {@code fragment} is true, the stream's
   * next message continues this response.
   *
   * @param publishedNanos the {@link System#nanoTime} at which the apply thread published the
   *     events, or {@link #FROM_HISTORY} if the watcher was not synced
   */
  record Events(
      long watchId, long revision, List<EncodedEvent> events, boolean fragment, long publishedNanos)
      implements WatchMessage {
    public static final long FROM_HISTORY = Long.MIN_VALUE;
  }

  /**
   * Starts a message like {@link Events} that is too large to take at once. Its events follow as
   * {@link Part}s.
   *
   * @param size the size of the events, by the stream's sizer
   */
  record Start(long watchId, long revision, boolean fragment, long size, long publishedNanos)
      implements WatchMessage {}

  /**
   * The next bytes of the {@linkplain EncodedEvent#field events} of a message, cut anywhere.
   *
   * @param last whether they end the message
   */
  record Part(long revision, List<ByteString> bytes, boolean last) implements WatchMessage {}

  /**
   * The rest of a started response can no longer be read, because it was compacted or the client
   * has lost its permission. The transport must end the stream.
   */
  record Aborted(long revision) implements WatchMessage {}

  /**
   * A progress notification: no more events at or below {@code revision} follow for the watcher, or
   * for any watcher if the ID is {@link #ALL_WATCHERS_ID}.
   */
  record Progress(long watchId, long revision) implements WatchMessage {}
}
