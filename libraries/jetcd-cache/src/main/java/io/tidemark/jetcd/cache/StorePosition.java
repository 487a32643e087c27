package io.tidemark.jetcd.cache;

import io.etcd.jetcd.Response.Header;

/**
 * The cluster, Raft term and revision of a response. Within a cluster, neither number decreases.
 */
record StorePosition(long clusterId, long term, long revision) {
  static final StorePosition NONE = new StorePosition(0, 0, 0);

  static StorePosition of(Header header) {
    return new StorePosition(header.getClusterId(), header.getRaftTerm(), header.getRevision());
  }

  /** Returns false for a response of a lagging member, a restored store or another cluster. */
  boolean isReachedBy(Header header) {
    return header.getClusterId() == clusterId
        && header.getRaftTerm() >= term
        && header.getRevision() >= revision;
  }

  StorePosition advance(long newTerm, long newRevision) {
    return new StorePosition(clusterId, Math.max(term, newTerm), Math.max(revision, newRevision));
  }
}
