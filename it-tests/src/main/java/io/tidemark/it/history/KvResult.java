package io.tidemark.it.history;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.mvccpb.KeyValue;
import java.util.List;
import java.util.Optional;

/** What became of one attempt, as far as its client knows. */
public sealed interface KvResult {
  <R> R on(Visitor<R> cases);

  /**
   * An answer.
   *
   * @param member the id of the member that responded
   * @param revision the answer's header revision
   * @param changed whether it says that the store was changed
   * @param found the key-value pairs that it shows: the previous ones, sorted by key, if it changed
   *     the store; otherwise those that it read
   * @param count of a range response: the keys in the range, whatever the limit
   */
  record Success(long member, long revision, boolean changed, List<KeyValue> found, long count)
      implements KvResult {
    public Success {
      found = List.copyOf(found);
    }

    /** A response that no limit has cut short. */
    public Success(long member, long revision, boolean changed, List<KeyValue> found) {
      this(member, revision, changed, found, found.size());
    }

    @Override
    public <R> R on(Visitor<R> cases) {
      return cases.done(this);
    }
  }

  /** An error that promises that nothing was changed. */
  record Rejected(String error) implements KvResult {
    /** Whether it is this error of etcd's. */
    boolean is(EtcdError known) {
      return error.endsWith(known.message());
    }

    @Override
    public <R> R on(Visitor<R> cases) {
      return cases.rejected(this);
    }
  }

  /** An error that promises nothing. */
  record Unknown(String error) implements KvResult {
    @Override
    public <R> R on(Visitor<R> cases) {
      return cases.unknown(this);
    }
  }

  /** The answer, if there was one. */
  default Optional<Success> done() {
    return on(
        new Visitor<>() {
          @Override
          public Optional<Success> done(Success done) {
            return Optional.of(done);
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
    return on(
        new Visitor<>() {
          @Override
          public Boolean done(Success done) {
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
    R done(Success done);

    R rejected(Rejected rejected);

    R unknown(Unknown unknown);
  }
}
