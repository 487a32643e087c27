package io.tidemark.statemachine.auth;

import io.tidemark.api.authpb.Permission;
import io.tidemark.api.authpb.Role;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.KeyRangeSet;

/**
 * The union of the read and write permissions of a user's roles. The sets are not modified after
 * {@link #of} returns. Compare etcd's {@code rangePermCache} and {@code checkKeyInterval}.
 */
record UserPermissions(KeyRangeSet read, KeyRangeSet write) {
  static UserPermissions of(Iterable<Role> roles) {
    KeyRangeSet read = new KeyRangeSet();
    KeyRangeSet write = new KeyRangeSet();
    for (Role role : roles) {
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
    }
    return new UserPermissions(read, write);
  }
}
