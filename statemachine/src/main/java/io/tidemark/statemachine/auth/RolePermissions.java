package io.tidemark.statemachine.auth;

import io.tidemark.api.authpb.Permission;
import io.tidemark.api.authpb.Role;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.KeyRangeSet;

/**
 * The union of the read and write permissions of a role. The sets are not modified after {@link
 * #of} returns. Compare etcd's {@code rangePermCache} and {@code checkKeyInterval}.
 */
record RolePermissions(KeyRangeSet read, KeyRangeSet write) {
  static RolePermissions of(Role role) {
    KeyRangeSet read = new KeyRangeSet();
    KeyRangeSet write = new KeyRangeSet();

    for (Permission permission : role.getKeyPermissionList()) {
      KeyRange range = new KeyRange(permission.getKey(), permission.getRangeEnd());
      switch (permission.getPermType()) {
        case READ -> read.add(range);
        case WRITE -> write.add(range);
        case READWRITE -> {
          read.add(range);
          write.add(range);
        }
        case UNRECOGNIZED -> {} // an unknown type grants nothing, as in etcd
      }
    }
    return new RolePermissions(read, write);
  }
}
