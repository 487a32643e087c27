package io.tidemark.raftcore.election;

import static io.tidemark.raftcore.election.Election.NONE;
import static io.tidemark.raftcore.election.SimulatedCluster.HEARTBEAT;
import static io.tidemark.raftcore.election.SimulatedCluster.TIMEOUT;

import io.tidemark.common.log.LogPosition;
import io.tidemark.raftcore.ConfState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A real {@link Election}, with a small model of what Ratis does around it. The log keeps its
 * purged entries for the checks, and its first index is 1.
 */
final class SimulatedMember {
  /** An entry with a configuration, or else with some command. */
  record Entry(long term, @Nullable ConfState configuration) {}

  final long id;
  private final SimulatedCluster cluster;
  private final ConfState initial;

  // These survive a crash.
  long term;
  long vote = NONE;
  final List<Entry> log = new ArrayList<>();
  private int snapshotIndex;
  private int applied;

  /** Null while the member is down. */
  private @Nullable Election election;

  long leader = NONE;
  int commit;

  /** Whether the member receives heartbeats, but no entries. */
  boolean lags;

  private boolean persisting;
  private boolean loadingSnapshot;
  private long nextTick;
  private ConfState leading = ConfState.NONE;
  private final Map<Long, Integer> match = new HashMap<>();
  private final Map<Long, Long> respondedAt = new HashMap<>();

  SimulatedMember(SimulatedCluster cluster, long id, ConfState initial) {
    this.cluster = cluster;
    this.id = id;
    this.initial = initial;
  }

  boolean isUp() {
    return election != null;
  }

  boolean isLeader() {
    return isUp() && leader == id;
  }

  private Election election() {
    return Objects.requireNonNull(election);
  }

  void start() {
    if (!isUp()) {
      cluster.trace(this, "starts", "");
      election =
          new Election(
              id,
              Duration.ofNanos(HEARTBEAT),
              Duration.ofNanos(TIMEOUT),
              cluster.random,
              cluster.now);
      election().onStart(state(), cluster.now);
      tick();
    }
  }

  /** The store may lose what it has applied since the last snapshot. */
  void crash() {
    if (isUp()) {
      cluster.trace(this, "crashes", "");
      closeStreams();
      election = null;
      persisting = false;
      loadingSnapshot = false;
      applied = cluster.random.nextInt(snapshotIndex, Math.max(snapshotIndex, applied) + 1);
      commit = applied;
    }
  }

  /** Runs a task later, unless the member has crashed by then. */
  private void after(long delay, Runnable task) {
    Election process = election;
    cluster.after(
        delay,
        () -> {
          if (process != null && election == process) {
            task.run();
          }
        });
  }

  /** Runs a task under the server lock, which is held while a term is being persisted. */
  private void locked(Runnable task) {
    if (persisting) {
      after(1 + cluster.random.nextLong(HEARTBEAT), () -> locked(task));
    } else {
      task.run();
    }
  }

  /** Returns the newest configuration up to an index. */
  ConfState configurationAt(int index) {
    for (int i = index - 1; i >= 0; i--) {
      ConfState configuration = log.get(i).configuration();
      if (configuration != null) {
        return configuration;
      }
    }
    return initial;
  }

  private LogPosition lastEntry() {
    return new LogPosition(log.isEmpty() ? 0 : log.get(log.size() - 1).term(), log.size());
  }

  private LocalState state() {
    if (loadingSnapshot) {
      return new LocalState(term, vote, leader, lastEntry(), ConfState.NONE, List.of());
    }
    List<ConfState> unapplied = new ArrayList<>();
    for (Entry entry : log.subList(applied, log.size())) {
      if (entry.configuration() != null) {
        unapplied.add(entry.configuration());
      }
    }
    return new LocalState(term, vote, leader, lastEntry(), configurationAt(applied), unapplied);
  }

  // The election's events and actions.

  private void tick() {
    long wait = election().onTick(leader, cluster.now);
    long tick = ++nextTick;
    if (wait == 0) {
      after(1, () -> onTimer(tick, () -> step(() -> election().onTimeout(state(), cluster.now))));
    } else {
      after(wait, () -> onTimer(tick, this::tick));
    }
  }

  private void onTimer(long tick, Runnable task) {
    if (tick == nextTick) {
      task.run();
    }
  }

  private void step(Supplier<List<Action>> event) {
    locked(() -> take(event.get(), response -> {}));
  }

  private void take(List<Action> actions, Consumer<Action.Respond> respond) {
    for (int i = 0; i < actions.size(); i++) {
      if (cluster.happens(cluster.crashRate)) {
        crash();
        return;
      }
      Action action = actions.get(i);
      cluster.trace(this, "takes", action);
      if (action instanceof Action.Persist persist) {
        List<Action> rest = actions.subList(i + 1, actions.size());
        persist(persist, () -> take(rest, respond));
        return;
      }
      take(action, respond);
    }
    // A dial keeps the thread busy, which ticks again after its result.
    if (actions.stream().noneMatch(Action.Dial.class::isInstance)) {
      tick();
    }
  }

  private void take(Action action, Consumer<Action.Respond> respond) {
    if (action instanceof Action.ForgetLeader) {
      leader = NONE;
    } else if (action instanceof Action.StepDown) {
      closeStreams();
    } else if (action instanceof Action.BecomeLeader elected) {
      becomeLeader(elected.elected());
    } else if (action instanceof Action.Reconfigure change) {
      leading = change.to();
    } else if (action instanceof Action.Respond response) {
      respond.accept(response);
    } else if (action instanceof Action.RequestVote request) {
      requestVote(request);
    } else if (action instanceof Action.Dial dial) {
      boolean reached = cluster.isLinked(id, dial.leader()) && cluster.isLinked(dial.leader(), id);
      boolean refused = reached && !cluster.member(dial.leader()).isUp();
      after(
          reached ? Math.min(cluster.delay(), dial.timeoutNanos()) : dial.timeoutNanos(),
          () -> step(() -> election().onDialed(state(), refused, cluster.now)));
    }
  }

  /** A write that fails is fatal, and may or may not have reached the disk. */
  private void persist(Action.Persist persist, Runnable next) {
    persisting = true;
    after(
        cluster.delay(),
        () -> {
          boolean fails = cluster.happens(cluster.crashRate);
          if (!fails || cluster.random.nextBoolean()) {
            enterTerm(persist.term());
            vote = persist.vote() == NONE ? vote : persist.vote();
          }
          if (fails) {
            crash();
          } else {
            persisting = false;
            election().onPersisted(cluster.now);
            next.run();
          }
        });
  }

  private void enterTerm(long newTerm) {
    if (newTerm > term) {
      closeStreams();
      term = newTerm;
      vote = NONE;
    }
  }

  private void requestVote(Action.RequestVote sent) {
    VoteRequest request = sent.campaign().request();
    Election process = election();
    Consumer<Action.Respond> onResponse =
        response -> {
          if (election == process) {
            step(() -> process.onVoteResponse(state(), sent, response, cluster.now));
          }
        };
    if (sent.voter() == id) {
      cluster.checkVote(this, request);
      after(0, () -> onResponse.accept(new Action.Respond(true, request.term())));
      return;
    }
    cluster.send(this, sent.voter(), voter -> voter.onVoteRequest(request, onResponse));
    if (!request.preVote()) {
      after(6 * TIMEOUT, () -> onResponse.accept(new Action.Respond(false, 0))); // the deadline
    }
  }

  private void onVoteRequest(VoteRequest request, Consumer<Action.Respond> onResponse) {
    cluster.trace(this, "receives", request);
    Consumer<Action.Respond> respond =
        response -> {
          if (response.granted()) {
            cluster.checkVote(this, request);
          }
          cluster.send(this, request.candidate(), candidate -> onResponse.accept(response));
        };
    Runnable handle = () -> take(election().onVoteRequest(state(), request, cluster.now), respond);
    if (request.preVote()) {
      handle.run();
    } else {
      locked(handle);
    }
  }

  // What the application asks of a leader.

  void propose() {
    if (isLeader()) {
      log.add(new Entry(term, null));
    }
  }

  /** Returns whether the change was appended. */
  boolean propose(ConfState next) {
    boolean accepted =
        isUp() && !persisting && election().mayAppend(leader, !state().unapplied().isEmpty(), next);
    if (accepted) {
      cluster.trace(this, "appends", next);
      log.add(new Entry(term, next));
    }
    return accepted;
  }

  void transferLeadership(long transferee) {
    LogPosition last = lastEntry();
    if (isLeader() && transferee != id && leading.voters().contains(transferee)) {
      cluster.send(
          this,
          transferee,
          to -> to.step(() -> to.election().onTimeoutNow(to.state(), id, last, cluster.now)));
    }
  }

  void takeSnapshot() {
    snapshotIndex = Math.max(snapshotIndex, applied);
  }

  // The model of replication.

  private void becomeLeader(ConfState elected) {
    cluster.checkLeader(this);
    leader = id;
    leading = elected;
    match.clear();
    respondedAt.clear();
    log.add(new Entry(term, elected));
    replicate(term, cluster.now + 2 * TIMEOUT);
  }

  /** Sends one round of AppendEntries, each with a prefix of the log, and checks the quorum. */
  private void replicate(long leaderTerm, long graceEnd) {
    if (!isLeader() || term != leaderTerm) {
      return;
    }
    long active =
        leading.voters().stream()
            .filter(voter ->
                voter == id
                    || cluster.now - respondedAt.getOrDefault(voter, graceEnd) < TIMEOUT * 3 / 2)
            .count();
    if (active <= leading.voters().size() / 2 && !persisting) {
      cluster.trace(this, "has lost its quorum", "");
      closeStreams();
      return;
    }
    List<Entry> entries = List.copyOf(log);
    int leaderCommit = commit;
    int snapshot = snapshotIndex;
    for (long follower : new TreeSet<>(leading.members())) {
      int size =
          cluster.happens(0.2) ? cluster.random.nextInt(snapshot, log.size() + 1) : log.size();
      if (follower != id) {
        cluster.send(
            this,
            follower,
            to -> to.onAppend(id, leaderTerm, entries.subList(0, size), leaderCommit, snapshot));
      }
    }
    advanceCommit();
    after(HEARTBEAT, () -> replicate(leaderTerm, graceEnd));
  }

  private void onAppend(
      long sender, long leaderTerm, List<Entry> entries, int leaderCommit, int snapshot) {
    election().onLeaderContact(leaderTerm, term, cluster.now);
    locked(() -> {
      if (leaderTerm > term && cluster.happens(cluster.crashRate)) {
        crash(); // the write of the term has failed
        return;
      }
      int matched = 0;
      if (leaderTerm >= term) {
        enterTerm(leaderTerm);
        leader = sender;
        matched = lags || loadingSnapshot ? 0 : append(entries, snapshot);
        setCommit(Math.min(leaderCommit, matched));
      }
      long ownTerm = term;
      int index = matched;
      cluster.send(this, sender, to -> to.onAppended(id, leaderTerm, ownTerm, index));
    });
  }

  /** Returns how many entries are now the leader's. */
  private int append(List<Entry> entries, int snapshot) {
    int same = 0;
    while (same < Math.min(log.size(), entries.size())
        && log.get(same).term() == entries.get(same).term()) {
      same++;
    }
    int end = same < snapshot ? snapshot : entries.size();
    if (same < end) {
      cluster.check(same >= commit, "a committed entry is overwritten");
      log.subList(same, log.size()).clear();
      log.addAll(entries.subList(same, end));
      cluster.trace(
          this, same < snapshot ? "installs a snapshot at" : "appends up to", lastEntry());
    }
    if (same < snapshot) {
      snapshotIndex = snapshot;
      loadingSnapshot = true;
      after(
          4 * cluster.delay(),
          () -> {
            loadingSnapshot = false;
            applied = snapshot;
            commit = Math.max(commit, snapshot);
          });
    }
    return end;
  }

  private void onAppended(long follower, long leaderTerm, long followerTerm, int index) {
    locked(() -> {
      enterTerm(followerTerm);
      if (isLeader() && leaderTerm == term) {
        respondedAt.put(follower, cluster.now);
        match.merge(follower, index, Math::max);
        advanceCommit();
      }
    });
  }

  private void advanceCommit() {
    for (int index = log.size(); index > commit && log.get(index - 1).term() == term; index--) {
      int stored = 0;
      for (long voter : leading.voters()) {
        stored += voter == id || match.getOrDefault(voter, 0) >= index ? 1 : 0;
      }
      if (stored > leading.voters().size() / 2) {
        setCommit(index);
      }
    }
  }

  private void setCommit(int index) {
    if (index > commit) {
      commit = index;
      cluster.checkCommit(this);
      after(cluster.delay(), () -> locked(this::apply));
    }
  }

  private void apply() {
    while (isUp() && !loadingSnapshot && applied < commit) {
      Entry entry = log.get(applied);
      if (entry.configuration() != null && isLeader()) {
        LogPosition position = new LogPosition(entry.term(), applied + 1);
        take(election().onCommitted(state(), position, entry.configuration()), response -> {});
      }
      applied += isUp() ? 1 : 0;
    }
  }

  /** Forgets the leader. If that is this member, its followers see their streams close. */
  private void closeStreams() {
    if (isLeader()) {
      long leaderTerm = term;
      for (long follower : new TreeSet<>(leading.members())) {
        cluster.send(this, follower, to -> to.onStreamClosed(leaderTerm));
      }
    }
    leader = NONE;
  }

  private void onStreamClosed(long leaderTerm) {
    election().onStreamClosed(leaderTerm, term, cluster.now);
    tick();
  }
}
