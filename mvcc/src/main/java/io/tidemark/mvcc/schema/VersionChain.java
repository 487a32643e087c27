package io.tidemark.mvcc.schema;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The versions of one key within a write transaction: the committed base version, followed by the
 * transaction's own versions in ascending order.
 */
public final class VersionChain {
  private final ByteString key;
  private @Nullable VersionedValue base;

  private final List<VersionedValue> versions = new ArrayList<>(1);
  private byte @Nullable [] rowKey;
  private boolean valueRead;

  public VersionChain(ByteString key, @Nullable VersionedValue base) {
    this.key = key;
    this.base = base;
  }

  public ByteString key() {
    return key;
  }

  /** Returns the key as an array, which must not be modified. */
  public byte[] rowKey() {
    if (rowKey == null) {
      rowKey = key.toByteArray();
    }
    return rowKey;
  }

  /** Records that a command or a watcher has needed the key's value. */
  public void markValueRead() {
    valueRead = true;
  }

  public boolean isValueRead() {
    return valueRead;
  }

  /** Returns whether the transaction has written the key. */
  public boolean isChanged() {
    return !versions.isEmpty();
  }

  public @Nullable VersionedValue base() {
    return base;
  }

  /** Replaces the base with the same version, whose value has been loaded. */
  public void setLoadedBase(VersionedValue loaded) {
    base = loaded;
  }

  public void add(VersionedValue version) {
    versions.add(version);
  }

  /** Returns the latest version, or null if the key does not exist or is deleted. */
  public @Nullable VersionedValue newest() {
    return visibleAt(Long.MAX_VALUE);
  }

  public @Nullable VersionedValue visibleAt(long revision) {
    for (int i = versions.size() - 1; i >= 0; i--) {
      VersionedValue version = versions.get(i);
      if (version.modRevision() <= revision) {
        return version.tombstone() ? null : version;
      }
    }
    return base;
  }

  /** Returns whether the key exists neither before the transaction nor now. */
  public boolean isAbsentBeforeAndAfter() {
    return base == null && newest() == null;
  }

  /** Returns the transaction's last revision that deleted an earlier version, or 0 for none. */
  public long lastDeletion() {
    for (int i = versions.size() - 1; i >= 0; i--) {
      if (versions.get(i).tombstone() && existedBefore(i)) {
        return versions.get(i).modRevision();
      }
    }
    return 0;
  }

  private boolean existedBefore(int index) {
    int earlier = index;
    while (earlier >= 0
        && versions.get(earlier).modRevision() == versions.get(index).modRevision()) {
      earlier--;
    }
    return earlier < 0 ? base != null : !versions.get(earlier).tombstone();
  }

  /** Returns whether the transaction's latest version is at {@code revision}. */
  public boolean isChangedAt(long revision) {
    return !versions.isEmpty() && versions.get(versions.size() - 1).modRevision() == revision;
  }
}
