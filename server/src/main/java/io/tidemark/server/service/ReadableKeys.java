package io.tidemark.server.service;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.KeyRangeSet;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.statemachine.auth.PermissionChecker;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The permission of a listing that leaves out the keys that its user may not read. It requires that
 * the user may read some part of a range, and remembers which parts.
 *
 * <p>Serves one call. Each attempt of a read checks it and then uses it on the same thread, so the
 * parts belong to the state that is read.
 */
final class ReadableKeys implements RequiredPermission {
  private final KeyRange range;

  /** All keys until a check, which is skipped while authentication is disabled. */
  private KeyRangeSet readable = new KeyRangeSet();

  ReadableKeys(KeyRange range) {
    this.range = range;
    readable.add(KeyRange.ALL);
  }

  @Override
  public @Nullable EtcdError check(PermissionChecker permissionChecker) {
    readable = permissionChecker.readableKeys();
    KeyRange checked = within(range).stream().findFirst().orElse(range);
    return permissionChecker.checkRead(checked.key(), checked.rangeEnd());
  }

  /** Returns the readable parts of a range, in ascending order. */
  List<KeyRange> within(KeyRange keys) {
    return readable.intersection(keys);
  }

  /** Returns whether all keys of a range are readable. */
  boolean encloses(KeyRange keys) {
    return readable.complementIn(keys).isEmpty();
  }
}
