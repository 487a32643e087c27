package io.tidemark.it.mirror;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.process.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Uploads the changes of a file tree through one member, with one transaction per file: a put, a
 * delete, or both for a rename. Failed transactions are retried until they are acknowledged.
 *
 * <p>Only one thread at a time may call {@link #upload}; the getters are thread-safe.
 */
final class FileTreeUploader {
  /** Long enough to outlast a leader election. */
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(30);

  /** A change of one key. Empty content denotes a deletion. */
  record Change(long revision, String key, Optional<ByteString> content) {}

  private final MemberClient member;
  private final String prefix;
  private final ConcurrentLinkedQueue<Change> acknowledged = new ConcurrentLinkedQueue<>();
  private final AtomicInteger attempts = new AtomicInteger();
  private Map<String, ByteString> uploaded = Map.of();

  FileTreeUploader(MemberClient member, String prefix) {
    this.member = member;
    this.prefix = prefix;
  }

  /** Blocks until the store holds exactly these files. */
  void upload(Map<String, ByteString> files) {
    Map<String, ByteString> removed = new LinkedHashMap<>(uploaded);
    removed.keySet().removeAll(files.keySet());
    Map<ByteString, String> removedByContent = new HashMap<>();
    removed.forEach((name, content) -> removedByContent.put(content, name));
    for (Map.Entry<String, ByteString> file : files.entrySet()) {
      String name = file.getKey();
      ByteString content = file.getValue();
      if (content.equals(uploaded.get(name))) {
        continue;
      }
      String renamedFrom = uploaded.containsKey(name) ? null : removedByContent.remove(content);
      if (renamedFrom == null) {
        commit(List.of(new Change(0, key(name), Optional.of(content))));
      } else {
        removed.remove(renamedFrom);
        commit(
            List.of(
                new Change(0, key(renamedFrom), Optional.empty()),
                new Change(0, key(name), Optional.of(content))));
      }
    }
    for (String name : removed.keySet()) {
      commit(List.of(new Change(0, key(name), Optional.empty())));
    }
    uploaded = Map.copyOf(files);
  }

  /** Returns all changes acknowledged so far. */
  List<Change> acknowledged() {
    return List.copyOf(acknowledged);
  }

  /** Returns the number of transactions attempted so far, including failed ones. */
  int attempts() {
    return attempts.get();
  }

  private String key(String name) {
    return prefix + name;
  }

  /**
   * Commits the changes in one transaction, with retries. A failed attempt may still have been
   * applied, in which case the retry deletes nothing, so a deletion is recorded only if the
   * response reports it.
   */
  private void commit(List<Change> changes) {
    TxnRequest.Builder request = TxnRequest.newBuilder();
    for (Change change : changes) {
      request.addSuccess(operation(change));
    }
    TxnResponse response =
        Await.value(
            "an acknowledgement of " + changes.get(0).key(),
            RETRY_TIMEOUT,
            () -> {
              attempts.incrementAndGet();
              CallResult<TxnResponse> callResult = member.txn(request.build());
              return callResult.isSuccess() ? callResult.orThrow() : null;
            });
    List<Change> done = new ArrayList<>();
    for (int i = 0; i < changes.size(); i++) {
      Change change = changes.get(i);
      boolean changed =
          change.content().isPresent()
              || response.getResponses(i).getResponseDeleteRange().getDeleted() == 1;
      if (changed) {
        done.add(new Change(response.getHeader().getRevision(), change.key(), change.content()));
      }
    }
    acknowledged.addAll(done);
  }

  private static RequestOp operation(Change change) {
    ByteString key = ByteString.copyFromUtf8(change.key());
    RequestOp.Builder operation = RequestOp.newBuilder();
    change
        .content()
        .ifPresentOrElse(
            content ->
                operation.setRequestPut(PutRequest.newBuilder().setKey(key).setValue(content)),
            () -> operation.setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key)));
    return operation.build();
  }
}
