package io.tidemark.server.service;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.KeyRangeSet;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.statemachine.auth.PermissionChecker;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The permission to read the history of a range. Whoever may read a key sees its changes, but only
 * whoever may also write it learns who made them, because etcd shows no user names to a reader.
 *
 * <p>Serves one call, on the same terms as {@link ReadableKeys}.
 */
final class HistoryAccess implements RequiredPermission {
  private final KeyRange range;
  private final boolean selectsWriter;
  private final ReadableKeys readable;

  /** The whole range until a check, which is skipped while authentication is disabled. */
  private KeyRangeSet writable = new KeyRangeSet();

  /**
   * Creates the permission.
   *
   * @param selectsWriter whether the call asks for the changes of one user, and so could confirm a
   *     guess
   */
  HistoryAccess(KeyRange range, boolean selectsWriter) {
    this.range = range;
    this.selectsWriter = selectsWriter;
    this.readable = new ReadableKeys(range);
    writable.add(range);
  }

  @Override
  public @Nullable EtcdError check(PermissionChecker permissionChecker) {
    writable = permissionChecker.writableKeys();
    EtcdError error = readable.check(permissionChecker);
    return error == null && selectsWriter && !range.isEmpty() && listedRanges().isEmpty()
        ? EtcdError.PERMISSION_DENIED
        : error;
  }

  /** Returns the parts of the range whose changes may be listed, in ascending order. */
  List<KeyRange> listedRanges() {
    List<KeyRange> parts = readable.within(range);
    return selectsWriter
        ? parts.stream().flatMap(part -> writable.intersection(part).stream()).toList()
        : parts;
  }

  boolean showsWriterOf(ByteString key) {
    return writable.contains(key);
  }
}
