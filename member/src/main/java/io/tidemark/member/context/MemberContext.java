package io.tidemark.member.context;

import io.tidemark.member.concurrent.MemberExecutors;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.peer.MemberRpc;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;

/** A member's settings, store, Raft node, connections to its peers, and threads. */
public record MemberContext(
    RaftMemberConfig config,
    LocalReplica replica,
    AppliedIndexTracker appliedIndex,
    RatisNode node,
    MemberRpc rpc,
    MemberExecutors executors) {}
