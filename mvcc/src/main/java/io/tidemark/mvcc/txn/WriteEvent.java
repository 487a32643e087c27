package io.tidemark.mvcc.txn;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.schema.VersionedValue;
import org.jspecify.annotations.Nullable;

/**
 * One thing a command did.
 *
 * @param before the version one revision earlier
 * @param supersedes whether this is the first change of the key in its revision, with a version
 *     before it
 */
public record WriteEvent(
    ByteString key, VersionedValue version, @Nullable VersionedValue before, boolean supersedes) {

  Change toChange() {
    VersionedValue shown = shownBefore();
    KeyValue previous = shown == null ? null : shown.toKeyValue(key);
    return new Change(version.tombstone(), version.toKeyValue(key), previous);
  }

  /** Whether everything that a change shows is at hand. */
  boolean isHeld() {
    VersionedValue shown = shownBefore();
    return shown == null || shown.isHeld();
  }

  private @Nullable VersionedValue shownBefore() {
    return version.create() == version.mod() ? null : before;
  }
}
