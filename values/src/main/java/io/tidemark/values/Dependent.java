package io.tidemark.values;

import java.util.List;

/**
 * A Kubernetes object that has owners. Immutable.
 *
 * @param ownerUids the UIDs in its {@code ownerReferences}; not empty
 */
public record Dependent(String uid, List<String> ownerUids) {
  public Dependent {
    ownerUids = List.copyOf(ownerUids);
  }
}
