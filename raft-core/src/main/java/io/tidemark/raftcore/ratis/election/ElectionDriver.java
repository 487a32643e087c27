package io.tidemark.raftcore.ratis.election;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.log.LogPosition;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.PeerIds;
import io.tidemark.raftcore.config.RaftNodeConfig;
import io.tidemark.raftcore.election.Action;
import io.tidemark.raftcore.election.Election;
import io.tidemark.raftcore.election.LocalState;
import io.tidemark.raftcore.election.VoteRequest;
import io.tidemark.raftcore.ratis.rpc.TermFence;
import io.tidemark.raftcore.ratis.workaround.ElectionControl;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * Gives an {@link Election} its thread, clock and events, and takes its actions. Decides nothing.
 *
 * <p>Thread-safe. The election is guarded by its own monitor, which is never held during I/O, so an
 * event loop may take it. An event that can lead to a transition also holds Ratis's server lock,
 * and blocks on disk I/O. One that can cast a vote holds the {@link TermFence} too.
 */
public final class ElectionDriver {
  private static final Action.Respond NOT_RUNNING = new Action.Respond(false, 0);

  private final long self;
  private final Election election;
  private final ElectionControl control;
  private final TermFence fence;
  private final VoteClient peers;
  private final ElectionLogger log;
  private final Consumer<Throwable> onFatalError;
  private final Thread thread;

  /** Held during transitions, so that no state in the middle of one is logged. */
  private final ReentrantLock transition = new ReentrantLock();

  private volatile boolean running;

  public ElectionDriver(
      RaftNodeConfig config,
      ElectionControl control,
      TermFence fence,
      VoteClient peers,
      ElectionLogger log,
      Consumer<Throwable> onFatalError) {
    this.self = config.memberId();
    this.election =
        new Election(
            self,
            config.heartbeatInterval(),
            config.electionTimeout(),
            new SplittableRandom(),
            System.nanoTime());
    this.control = control;
    this.fence = fence;
    this.peers = peers;
    this.log = log;
    this.onFatalError = onFatalError;
    this.thread = DaemonThreads.create("tidemark-" + PeerIds.of(self) + "-election", this::run);
  }

  /** Begins to vote and to campaign. Must be called once Ratis has started. */
  public void start() {
    control.startAsFollower();
    LocalState state = control.state();
    synchronized (election) {
      election.onStart(state, System.nanoTime());
    }
    running = true;
    thread.start();
  }

  /** Casts no further vote, and ends the thread. Does not block. */
  public void stop() {
    running = false;
    LockSupport.unpark(thread);
  }

  /** Does not block. */
  public boolean isRunning() {
    return running && control.isAlive();
  }

  /** Does not block. */
  public Election.Role role() {
    synchronized (election) {
      return election.role(control.term(), control.vote(), control.leader());
    }
  }

  /** See {@link Election#silence}. Does not block. */
  public long silenceNanos() {
    synchronized (election) {
      return election.silence(System.nanoTime());
    }
  }

  /** Does not block. */
  public void onLeaderContact(long term) {
    synchronized (election) {
      election.onLeaderContact(term, control.term(), System.nanoTime());
    }
  }

  /** Does not block. */
  public void onStreamClosed(long term) {
    synchronized (election) {
      election.onStreamClosed(term, control.term(), System.nanoTime());
    }
    LockSupport.unpark(thread);
  }

  /** The caller holds the fence for a vote, which is durable when this method returns. */
  public Action.Respond onVoteRequest(VoteRequest request) {
    Event event = (state, now) -> election.onVoteRequest(state, request, now);
    // A pre-vote changes nothing, and so need not wait for the fsync of a vote.
    List<? extends Action> actions =
        request.preVote() ? decide(control.state(), event) : step(event);
    Action.Respond response =
        switch (actions.isEmpty() ? NOT_RUNNING : actions.getFirst()) {
          case Action.Respond decided -> decided;
          case Action.Transition _, Action.RequestVote _, Action.Dial _ ->
              throw new IllegalStateException("not a response to a vote request: " + actions);
        };
    log.logVote(request, response);
    return response;
  }

  /** Returns whether this member has become a candidate. */
  public boolean onTimeoutNow(long sender, LogPosition lastEntry) {
    Event event = (state, now) -> election.onTimeoutNow(state, sender, lastEntry, now);
    return send(stepFenced(lastEntry.term() + 1, event));
  }

  /** See {@link Election#mayAppend}. The caller holds the server lock. */
  public boolean mayAppend(boolean hasUnappliedConfiguration, ConfState next) {
    synchronized (election) {
      return election.mayAppend(control.leader(), hasUnappliedConfiguration, next);
    }
  }

  /** Called on the apply thread, before a configuration entry is applied. */
  public void onCommitted(LogPosition entry, ConfState next) {
    if (control.leader() == self) { // a follower must not wait for the lock, held during fsyncs
      var unused = step((state, now) -> election.onCommitted(state, entry, next));
    }
  }

  /** Logs what Ratis has changed, such as the leader. Does not block. */
  public void logChanges() {
    if (isRunning() && transition.tryLock()) {
      try {
        log.logChanges(control::term, this::role);
      } finally {
        transition.unlock();
      }
    }
  }

  private void run() {
    try {
      while (isRunning()) {
        long waitNanos;
        synchronized (election) {
          waitNanos = election.onTick(control.leader(), System.nanoTime());
        }
        if (waitNanos > 0) {
          LockSupport.parkNanos(waitNanos);
        } else {
          send(step(election::onTimeout));
        }
      }
    } catch (RuntimeException e) {
      fail(e);
    }
  }

  private interface Event extends BiFunction<LocalState, Long, List<Action>> {}

  private List<Action> decide(LocalState state, Event event) {
    synchronized (election) {
      return event.apply(state, System.nanoTime());
    }
  }

  /** Handles an event, makes its transitions, and returns its messages. */
  private List<Action.Message> step(Event event) {
    List<Action.Message> messages = new ArrayList<>();
    synchronized (control.serverLock()) {
      transition.lock();
      try {
        for (Action action : isRunning() ? decide(control.state(), event) : List.<Action>of()) {
          switch (action) {
            case Action.Transition change -> make(change);
            case Action.Message message -> messages.add(message);
          }
        }
        logChanges();
      } catch (RuntimeException e) {
        fail(e);
        throw e;
      } finally {
        transition.unlock();
      }
    }
    LockSupport.unpark(thread);
    return messages;
  }

  /** If the fence is not to be had, the event is lost, as any message may be. */
  private List<Action.Message> stepFenced(long term, Event event) {
    List<Action.Message> messages = new ArrayList<>();
    fence.tryRun(term, () -> messages.addAll(step(event)));
    return messages;
  }

  private void make(Action.Transition change) {
    control.make(change);
    if (change instanceof Action.Persist) {
      synchronized (election) {
        election.onPersisted(System.nanoTime());
      }
    }
  }

  /** Returns whether there was anything to send. */
  @CanIgnoreReturnValue
  private boolean send(List<Action.Message> messages) {
    for (Action.Message message : messages) {
      switch (message) {
        case Action.Dial(long leader, long timeoutNanos) -> dial(leader, timeoutNanos);
        case Action.RequestVote sent -> requestVote(sent);
        case Action.Respond response ->
            throw new IllegalStateException("no request awaits " + response);
      }
    }
    return !messages.isEmpty();
  }

  private void dial(long leader, long timeoutNanos) {
    boolean refused = peers.isRefused(leader, timeoutNanos);
    if (refused && control.leader() == leader) {
      log.logRefusal(leader);
    }
    send(step((state, now) -> election.onDialed(state, refused, now)));
  }

  private void requestVote(Action.RequestVote sent) {
    VoteRequest request = sent.campaign().request();
    if (sent.voter() == self) {
      onVoteResponse(sent, new Action.Respond(true, request.term()));
      return;
    }
    log.logSent(request, sent.voter());
    Futures.logFailure(
        peers
            .requestVote(sent.voter(), request)
            .thenAccept(response -> onVoteResponse(sent, response)));
  }

  private void onVoteResponse(Action.RequestVote sent, Action.Respond response) {
    VoteRequest request = sent.campaign().request();
    Event event = (state, now) -> election.onVoteResponse(state, sent, response, now);
    boolean mayVoteForItself = request.preVote() && response.granted();
    send(mayVoteForItself ? stepFenced(request.term() + 1, event) : step(event));
  }

  /** Stops the member, unless the failure is an effect of its shutdown. */
  private void fail(Throwable cause) {
    if (isRunning()) {
      stop();
      onFatalError.accept(cause);
    }
  }
}
