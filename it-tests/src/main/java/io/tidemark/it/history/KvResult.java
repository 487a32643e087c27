package io.tidemark.it.history;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.mvccpb.KeyValue;
import java.util.List;
import java.util.Optional;

/** What became of one attempt, as far as its client knows. */
public sealed interface KvResult {
  <R> R accept(Visitor<R> visitor);

  /**
   * An answer.
   *
   * @param memberId the id of the member that responded
   * @param revision the answer's header revision
   * @param changed whether it says that the store was changed
   * @param kvs the key-value pairs that it shows: the previous ones, sorted by key, if it changed
   *     the store; otherwise those that it read
   * @param count of a range response: the keys in the range, whatever the limit
   */
  record Success(long memberId, long revision, boolean changed, List<KeyValue> kvs, long count)
      implements KvResult {
    public Success {
      kvs = List.copyOf(kvs);
    }

    /** A response that no limit has cut short. */
    public Success(long memberId, long revision, boolean changed, List<KeyValue> kvs) {
      this(memberId, revision, changed, kvs, kvs.size());
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.success(this);
    }
  }

  /** An error that promises that nothing was changed. */
  record Rejected(String error) implements KvResult {
    /** Whether it is this error of etcd's. */
    boolean is(EtcdError known) {
      return error.endsWith(known.message());
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.rejected(this);
    }
  }

  /** An error that promises nothing. */
  record Unknown(String error) implements KvResult {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.unknown(this);
    }
  }

  /** The answer, if there was one. */
  default Optional<Success> success() {
    return accept(
        new Visitor<>() {
          @Override
          public Optional<Success> success(Success success) {
            return Optional.of(success);
          }

          @Override
          public Optional<Success> rejected(Rejected rejected) {
            return Optional.empty();
          }

          @Override
          public Optional<Success> unknown(Unknown unknown) {
            return Optional.empty();
          }
        });
  }

  /** Whether it promises that nothing was changed. */
  default boolean isRejected() {
    return accept(
        new Visitor<>() {
          @Override
          public Boolean success(Success success) {
            return false;
          }

          @Override
          public Boolean rejected(Rejected rejected) {
            return true;
          }

          @Override
          public Boolean unknown(Unknown unknown) {
            return false;
          }
        });
  }

  /** One method per kind of outcome. */
  interface Visitor<R> {
    R success(Success success);

    R rejected(Rejected rejected);

    R unknown(Unknown unknown);
  }
}
