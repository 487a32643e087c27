package io.tidemark.tools.chaos.history;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.mvccpb.KeyValue;
import java.util.List;
import java.util.Optional;

/**
 * The outcome of an operation as seen by its client. The three cases correspond to Jepsen's {@code
 * :ok}, {@code :fail} and {@code :info} completions.
 */
public sealed interface KvResult {

  /**
   * A successful response ({@code :ok}).
   *
   * @param memberId the ID of the member that responded
   * @param revision the header revision of the response
   * @param changed whether the response reports that the store was modified
   * @param kvs the returned key-value pairs: the previous ones, sorted by key, if the store was
   *     modified; otherwise the ones that were read
   * @param count for a range response, the number of keys in the range regardless of the limit
   */
  record Success(long memberId, long revision, boolean changed, List<KeyValue> kvs, long count)
      implements KvResult {
    public Success {
      kvs = List.copyOf(kvs);
    }

    /** Creates a result that was not truncated by a limit. */
    public Success(long memberId, long revision, boolean changed, List<KeyValue> kvs) {
      this(memberId, revision, changed, kvs, kvs.size());
    }
  }

  /** A definite failure ({@code :fail}): the operation did not take effect. */
  record Rejected(String error) implements KvResult {
    /** Returns whether this failure is the given etcd error. */
    boolean is(EtcdError expected) {
      return error.endsWith(expected.message());
    }
  }

  /**
   * An indeterminate failure ({@code :info}), such as a timeout: the operation may or may not have
   * taken effect.
   */
  record Unknown(String error) implements KvResult {}

  /** Returns the response if the operation succeeded. */
  default Optional<Success> success() {
    return this instanceof Success success ? Optional.of(success) : Optional.empty();
  }

  /** Returns whether the operation definitely did not take effect. */
  default boolean isRejected() {
    return this instanceof Rejected;
  }
}
