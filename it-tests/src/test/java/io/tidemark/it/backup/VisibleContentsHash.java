package io.tidemark.it.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.tools.client.MemberClient;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A variant of {@link VisibleContents} for stores that are too large to hold in memory. Keeps
 * SHA-256 hashes in place of the key-value pairs and events.
 */
record VisibleContentsHash(
    long compactRevision,
    long revision,
    List<String> kvHashes,
    String eventHash,
    List<String> leases) {
  private static final ByteString ZERO_KEY = ByteString.copyFrom(new byte[] {0});
  private static final int SAMPLED_REVISIONS = 3;
  private static final int PAGE_SIZE = 5_000;
  private static final long WATCH_TIMEOUT_SECONDS = 120;

  /** Reads and hashes the current state of a member. */
  static VisibleContentsHash read(MemberClient client, long compactRevision) throws Exception {
    long revision = VisibleContents.revision(client);
    List<String> kvHashes = new ArrayList<>();
    for (int i = 0; i <= SAMPLED_REVISIONS; i++) {
      kvHashes.add(
          hashKvs(client, compactRevision + (revision - compactRevision) * i / SAMPLED_REVISIONS));
    }
    return new VisibleContentsHash(
        compactRevision,
        revision,
        kvHashes,
        hashEvents(client, compactRevision, revision),
        VisibleContents.leases(client));
  }

  private static String hashKvs(MemberClient client, long revision) {
    MessageHasher hasher = new MessageHasher();
    ByteString from = ZERO_KEY;
    boolean hasMore = true;
    while (hasMore) {
      RangeResponse page =
          client
              .range(
                  RangeRequest.newBuilder()
                      .setKey(from)
                      .setRangeEnd(ZERO_KEY)
                      .setRevision(revision)
                      .setLimit(PAGE_SIZE)
                      .build())
              .orThrow();
      for (KeyValue keyValue : page.getKvsList()) {
        hasher.add(keyValue);
        from = keyValue.getKey().concat(ZERO_KEY);
      }
      hasMore = page.getMore();
    }
    return "pairs at " + revision + ": " + hasher.summary();
  }

  private static String hashEvents(MemberClient client, long from, long until) throws Exception {
    EventHasher hasher = new EventHasher(until);
    var requests = WatchGrpc.newStub(client.channel()).watch(hasher);
    requests.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(ZERO_KEY)
                    .setRangeEnd(ZERO_KEY)
                    .setStartRevision(from))
            .build());
    try {
      return hasher.result.get(WATCH_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } finally {
      hasher.cancel();
    }
  }

  /** Hashes the events of one watch until it reaches the target revision. */
  private static final class EventHasher
      implements ClientResponseObserver<WatchRequest, WatchResponse> {
    final CompletableFuture<String> result = new CompletableFuture<>();
    private final long until;
    private final MessageHasher hasher = new MessageHasher();
    private volatile @Nullable ClientCallStreamObserver<WatchRequest> call;

    EventHasher(long until) {
      this.until = until;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<WatchRequest> stream) {
      call = stream;
    }

    @Override
    public void onNext(WatchResponse response) {
      for (Event event : response.getEventsList()) {
        hasher.add(event);
      }
      int count = response.getEventsCount();
      if (count > 0 && response.getEvents(count - 1).getKv().getModRevision() >= until) {
        result.complete(hasher.summary());
      }
    }

    @Override
    public void onError(Throwable failure) {
      result.completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {
      result.completeExceptionally(new AssertionError("the watch ended"));
    }

    void cancel() {
      ClientCallStreamObserver<WatchRequest> stream = call;
      if (stream != null) {
        stream.cancel("target revision reached", null);
      }
    }
  }

  /** Counts and hashes a sequence of messages. */
  private static final class MessageHasher {
    private final MessageDigest digest = sha256();
    private long count;

    void add(MessageLite message) {
      digest.update(message.toByteArray());
      count++;
    }

    String summary() {
      return count + ", " + HexFormat.of().formatHex(digest.digest());
    }

    private static MessageDigest sha256() {
      try {
        return MessageDigest.getInstance("SHA-256");
      } catch (NoSuchAlgorithmException e) {
        throw new IllegalStateException("every Java platform has SHA-256", e);
      }
    }
  }
}
