package io.tidemark.raftcore.election;

import io.tidemark.raftcore.ConfState;

/**
 * What an {@link Election} asks its member to do. The actions of an event must be taken in order,
 * and none after one that has failed.
 */
public sealed interface Action {
  /** Changes the {@link LocalState}, which must not have changed since the event. */
  sealed interface Transition extends Action {}

  /** Talks to a member, after the transitions of the same event and without their lock. */
  sealed interface Message extends Action {}

  /**
   * Becomes a follower, makes a term and a vote durable, and calls {@link Election#onPersisted}.
   */
  record Persist(long term, long vote) implements Transition {}

  /** Leaves a follower without a leader until the next message from one. */
  record ForgetLeader() implements Transition {}

  /** Begins to lead, and appends an entry with the configuration that has elected this member. */
  record BecomeLeader(ConfState elected) implements Transition {}

  /** Changes whom the leader replicates to, and whose acknowledgements commit its entries. */
  record Reconfigure(long index, ConfState from, ConfState to) implements Transition {}

  record StepDown() implements Transition {}

  /**
   * Sends a campaign's request, and calls {@link Election#onVoteResponse}; with a rejection if the
   * call fails. As in etcd-raft, a candidate also asks itself, and always grants.
   */
  record RequestVote(Election.Campaign campaign, long voter) implements Message {}

  /** Responds to the request that was the event. */
  record Respond(boolean granted, long term) implements Message {}

  /** Opens a new connection to the leader, and calls {@link Election#onDialed}. */
  record Dial(long leader, long timeoutNanos) implements Message {}
}
