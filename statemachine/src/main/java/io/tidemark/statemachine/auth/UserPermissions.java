package io.tidemark.statemachine.auth;

import com.google.protobuf.ByteString;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.authpb.Role;
import java.util.ArrayList;
import java.util.List;

/**
 * The union of the read and write permissions of a user's roles. Immutable. Compare etcd's {@code
 * rangePermCache}.
 */
record UserPermissions(PermissionRanges read, PermissionRanges write) {
  static UserPermissions of(Iterable<Role> roles) {
    List<PermissionRanges.Interval> read = new ArrayList<>();
    List<PermissionRanges.Interval> write = new ArrayList<>();
    for (Role role : roles) {
      for (Permission permission : role.getKeyPermissionList()) {
        PermissionRanges.Interval interval =
            PermissionRanges.Interval.of(permission.getKey(), permission.getRangeEnd());
        switch (permission.getPermType()) {
          case READ -> read.add(interval);
          case WRITE -> write.add(interval);
          case READWRITE -> {
            read.add(interval);
            write.add(interval);
          }
          case UNRECOGNIZED -> {} // allows nothing, as in etcd
        }
      }
    }
    return new UserPermissions(PermissionRanges.of(read), PermissionRanges.of(write));
  }

  boolean canRead(ByteString key, ByteString rangeEnd) {
    return read.covers(key, rangeEnd);
  }

  boolean canWrite(ByteString key, ByteString rangeEnd) {
    return write.covers(key, rangeEnd);
  }
}
