package io.tidemark.it.mirror;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.ClosedClientException;
import io.etcd.jetcd.common.exception.ClosedWatcherException;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** A mirror that uses jetcd's watch client and relies on its automatic reconnection. */
final class JetcdMirror implements WatchMirror {
  private final MirroredFiles files;
  private final Client client;

  private JetcdMirror(Client client, String prefix) {
    this.client = client;
    this.files = new MirroredFiles(prefix);
  }

  static JetcdMirror of(String endpoint, String prefix) {
    Client client = Client.builder().endpoints("http://" + endpoint).build();
    JetcdMirror mirror = new JetcdMirror(client, prefix);
    mirror.watch(ByteSequence.from(prefix, StandardCharsets.UTF_8));
    return mirror;
  }

  private void watch(ByteSequence prefix) {
    Watch.Watcher unused =
        client
            .getWatchClient()
            .watch(
                prefix,
                WatchOption.builder().withRevision(1).isPrefix(true).withPrevKV(true).build(),
                Watch.listener(this::accept, this::onError, () -> files.addViolation("completed")));
  }

  /**
   * Records non-retryable errors. jetcd also reports broken connections here, but then resumes the
   * watch.
   */
  private void onError(Throwable failure) {
    boolean retryable =
        failure instanceof EtcdException etcdException
            && etcdException.getErrorCode() != ErrorCode.OUT_OF_RANGE
            && !(failure instanceof CompactedException)
            && !(failure instanceof ClosedWatcherException)
            && !(failure instanceof ClosedClientException);
    if (!retryable) {
      files.addViolation("failed: " + failure);
    }
  }

  private void accept(WatchResponse response) {
    List<Event> events = response.getEvents().stream().map(JetcdMirror::toProto).toList();
    files.accept(events);
  }

  private static Event toProto(WatchEvent event) {
    Event.Builder builder =
        Event.newBuilder()
            .setType(
                event.getEventType() == WatchEvent.EventType.DELETE
                    ? Event.EventType.DELETE
                    : Event.EventType.PUT)
            .setKv(toProto(event.getKeyValue()));
    // jetcd returns an empty key-value pair if there is no previous value.
    if (event.getPrevKV().getModRevision() != 0) {
      builder.setPrevKv(toProto(event.getPrevKV()));
    }
    return builder.build();
  }

  private static KeyValue toProto(io.etcd.jetcd.KeyValue keyValue) {
    return KeyValue.newBuilder()
        .setKey(ByteString.copyFrom(keyValue.getKey().getBytes()))
        .setValue(ByteString.copyFrom(keyValue.getValue().getBytes()))
        .setCreateRevision(keyValue.getCreateRevision())
        .setModRevision(keyValue.getModRevision())
        .setVersion(keyValue.getVersion())
        .setLease(keyValue.getLease())
        .build();
  }

  @Override
  public MirroredFiles files() {
    return files;
  }

  @Override
  public void close() {
    client.close();
  }
}
