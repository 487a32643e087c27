package io.tidemark.mvcc.schema;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A key inside an entry: its version before the entry and those the entry has made, ascending. */
public final class VersionChain {
  private final @Nullable VersionedValue base;

  private final List<VersionedValue> versions = new ArrayList<>(1);

  public VersionChain(@Nullable VersionedValue base) {
    this.base = base;
  }

  public @Nullable VersionedValue base() {
    return base;
  }

  public void add(VersionedValue version) {
    versions.add(version);
  }

  /** The newest version, null if there is none or the key is deleted. */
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

  /** Whether the key did not exist before the entry and does not exist now. */
  public boolean isAbsentBeforeAndAfter() {
    return base == null && newest() == null;
  }

  /** Whether the entry has made a version at or below {@code revision}. */
  boolean isChangedAtOrBefore(long revision) {
    return !versions.isEmpty() && versions.get(0).modRevision() <= revision;
  }

  /** Whether the entry has made a version exactly at {@code revision}, its newest one so far. */
  public boolean isChangedAt(long revision) {
    return !versions.isEmpty() && versions.get(versions.size() - 1).modRevision() == revision;
  }
}
