package io.tidemark.member.context;

import io.tidemark.member.concurrent.MemberExecutors;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.peer.MemberRpc;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.raftcore.node.ReplicatedLog;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;

/** A member's settings, store, log, connections to its peers, and threads. */
public record MemberContext(
    RaftMemberConfig config,
    LocalReplica replica,
    AppliedIndexTracker appliedIndex,
    ReplicatedLog log,
    MemberRpc rpc,
    MemberExecutors executors) {}
