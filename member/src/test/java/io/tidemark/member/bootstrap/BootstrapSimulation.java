package io.tidemark.member.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.Command;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One schedule of processes that bootstrap, join and replicate while faults occur. Single-threaded;
 * the seed determines every step. A process collects responses in one step and acts on them in
 * another, so they may be stale, and it may crash between any two steps.
 */
final class BootstrapSimulation {
  static final String EVICTED = "autopilot removed a member that has its data and can be reached";

  private static final int STEPS = 600;
  private static final int RECOVERY_STEPS = 5_000;
  private static final int LISTEN_STEPS = 15;
  private static final int SLOTS = SimulatedProcess.PEERS.size();

  /** The host of a process that claims the URL of another one. */
  private static final int EXTRA_HOST = SLOTS;

  enum Fault {
    CRASH,
    PARTITION,
    WRONG_NAME,
    WIPE,
    EARLIER_VOLUME,
    RESIZE,
    SECOND_PROCESS,
    FORCE_NEW_CLUSTER
  }

  final boolean autopilot;
  final SimulatedRaft raft;
  private final SplittableRandom random;
  private final BootstrapLogic logic;
  private final List<Fault> faults;
  private final int initialSize;
  private final @Nullable SimulatedProcess[] processes = new SimulatedProcess[SLOTS + 1];
  private final SimulatedVolume[] volumes = new SimulatedVolume[SLOTS + 1];
  private final List<List<SimulatedVolume>> detached = new ArrayList<>();
  private final int[] names = new int[SLOTS];
  private final boolean[][] blocked = new boolean[SLOTS + 1][SLOTS + 1];
  private final Map<Long, PeerInfo> creators = new HashMap<>();
  private final List<String> rejections = new ArrayList<>();

  /** Whether a resize updates the flags of all members, or only lists the new member in its own. */
  private final boolean sharedFlags;

  /**
   * Until a member is forced, nothing can stop one that has a leader, so its checks are skipped.
   */
  private boolean isForced;

  private int size;
  private int step;
  private int replacements;

  BootstrapSimulation(long seed, BootstrapLogic logic, boolean autopilot, Set<Fault> faults) {
    this.random = new SplittableRandom(seed);
    this.logic = logic;
    this.autopilot = autopilot;
    this.faults = faults.stream().sorted().toList();
    this.raft = new SimulatedRaft(this, logic);
    this.initialSize = List.of(1, 2, 3, 3, 3, 3, 5).get(random.nextInt(7));
    this.size = initialSize;
    this.sharedFlags = random.nextBoolean();
    Arrays.setAll(volumes, host -> new SimulatedVolume());
    Arrays.stream(names).forEach(slot -> detached.add(new ArrayList<>()));
    heal();
  }

  /** Runs the schedule with its faults. */
  void run() {
    int faultPeriod = 10 << random.nextInt(3);
    for (; step < STEPS; step++) {
      if (random.nextInt(faultPeriod) == 0) {
        inject(faults.get(random.nextInt(faults.size())));
      } else if (random.nextInt(8 * faultPeriod) == 0) {
        heal();
      } else {
        advance();
      }
    }
  }

  /** Ends all faults, after which every member must take part. Only if no volume was lost. */
  void assertRecovers() {
    heal();
    for (int i = 0; i < RECOVERY_STEPS && !isComplete(); i++, step++) {
      advance();
    }
    assertEquals(List.of(), rejections);
    assertTrue(isComplete(), () -> "the cluster does not form: " + this);
  }

  private boolean isComplete() {
    return Arrays.stream(volumes, 0, size)
        .allMatch(v -> v.table().stream().filter(m -> !m.getName().isEmpty()).count() == size);
  }

  @Override
  public String toString() {
    return "step "
        + step
        + (autopilot ? " with" : " without")
        + " autopilot "
        + Arrays.asList(volumes).subList(0, size);
  }

  int replacements() {
    return replacements;
  }

  int rejections() {
    return rejections.size();
  }

  private void heal() {
    Arrays.setAll(names, slot -> slot);
    Arrays.stream(blocked).forEach(row -> Arrays.fill(row, false));
    processes[EXTRA_HOST] = null;
  }

  private void inject(Fault fault) {
    int host = random.nextInt(size);
    switch (fault) {
      case CRASH -> processes[host] = null;
      case PARTITION -> {
        for (int other = 0; other <= SLOTS; other++) {
          blocked[host][other] = other != host && random.nextBoolean();
          blocked[other][host] = other != host && random.nextBoolean();
        }
      }
      case WRONG_NAME -> names[host] = random.nextInt(size);
      case WIPE -> {
        int subset = random.nextBoolean() ? 1 << host : random.nextInt(1 << size);
        for (int slot = 0; slot < size; slot++) {
          if ((subset >> slot & 1) != 0) {
            attach(slot, new SimulatedVolume());
          }
        }
        if (random.nextInt(4) == 0) { // the power fails too
          Arrays.fill(processes, null);
        }
      }
      case EARLIER_VOLUME -> {
        List<SimulatedVolume> earlier = detached.get(host);
        if (!earlier.isEmpty()) {
          attach(host, earlier.remove(random.nextInt(earlier.size())));
        }
      }
      case RESIZE -> resize(1 + random.nextInt(SLOTS));
      case SECOND_PROCESS -> {
        volumes[EXTRA_HOST] = new SimulatedVolume();
        start(EXTRA_HOST, host, false, false);
        names[host] = random.nextBoolean() ? EXTRA_HOST : names[host];
      }
      case FORCE_NEW_CLUSTER -> {
        isForced = true;
        start(host, host, true, false);
      }
    }
  }

  private void attach(int slot, SimulatedVolume volume) {
    processes[slot] = null;
    detached.get(slot).add(volumes[slot]);
    volumes[slot] = volume;
  }

  /** Adds hosts, or removes the last member and then stops its host, which keeps its volume. */
  private void resize(int target) {
    if (target >= size) {
      size = target;
      return;
    }
    for (SimulatedProcess leader : processes) {
      if (leader != null && raft.mayChangeMembers(leader) && leader.host < size - 1) {
        size--;
        processes[size] = null;
        leader.volume.table().stream()
            .filter(member -> SimulatedProcess.slot(member.getPeerURLs(0)) == size)
            .forEach(member -> raft.change(leader, MemberChanges.remove(member.getID(), true)));
        return;
      }
    }
  }

  private void start(int host, int slot, boolean force, boolean mustJoin) {
    int listed = sharedFlags ? size : Math.max(initialSize, slot + 1);
    SimulatedProcess process =
        new SimulatedProcess(
            host, slot, listed, mustJoin || (slot >= initialSize && !sharedFlags), volumes[host]);
    process.joiningId = random.nextLong();
    process.instanceId = "pod" + (process.joiningId & 1);
    process.force = force;
    process.lastCallStep = step;
    processes[host] = process;
    if (process.volume.directory == null) {
      process.volume.directory = DirectoryIdentity.create(random);
      creators.put(process.volume.directory.id(), process.self);
    }
    logic.onStart(this, process);
  }

  /** Starts over under a new ID, and with an empty volume if the old one holds a member. */
  void rejoin(SimulatedProcess process) {
    boolean hadMember = process.volume.memberId != 0;
    if (hadMember) {
      volumes[process.host] = new SimulatedVolume();
    }
    start(process.host, SimulatedProcess.slot(process.self), false, hadMember || process.mustJoin);
  }

  private void advance() {
    int host =
        processes[EXTRA_HOST] != null && random.nextInt(size + 1) == 0
            ? EXTRA_HOST
            : random.nextInt(size);
    SimulatedProcess process = processes[host];
    int roll = random.nextInt(8);
    if (process == null) {
      if (roll < 2) {
        start(host, host, false, false);
      }
    } else if (roll < 3) {
      probe(process);
    } else if (!process.isMember()) {
      logic.poll(this, process);
    } else if (process.isLeader) {
      if (roll == 3) {
        raft.append(process, UnaryOperator.identity());
      }
      raft.replicate(process);
      if (roll == 7 && isForced) {
        logic.check(this, process, false);
      }
    } else if (roll == 3 && (!process.hasLeader || random.nextInt(4) == 0)) {
      raft.campaign(process);
    } else if (!process.hasLeader || (roll == 7 && isForced)) {
      logic.check(this, process, process.probed.containsAll(targets(process)));
    }
  }

  private static List<PeerInfo> targets(SimulatedProcess process) {
    List<PeerInfo> targets =
        new ArrayList<>(process.isMember() ? process.volume.peers() : process.listed());
    targets.removeIf(peer -> process.isMember() && peer.id() == process.volume.memberId);
    targets.addAll(process.isMember() ? Set.of() : process.callers);
    return targets;
  }

  private void probe(SimulatedProcess process) {
    process.rounds++;
    for (PeerInfo peer : targets(process)) {
      if (random.nextInt(4) == 0) {
        continue; // the response is still in flight
      }
      process.probed.add(peer);
      SimulatedProcess reached = dial(process, peer);
      if (reached == null) {
        process.responses.remove(peer);
        continue;
      }
      if (process.isMember()) {
        onCall(process, peer, reached);
      }
      process.responses.put(peer, reached.describe(subject(process)));
    }
  }

  /** Returns the member ID that a process asks its peers about. */
  long subject(SimulatedProcess process) {
    if (process.volume.memberId != 0) {
      return process.volume.memberId;
    }
    return autopilot ? process.joiningId : process.self.id();
  }

  private void onCall(SimulatedProcess caller, PeerInfo recipient, SimulatedProcess reached) {
    SimulatedVolume volume = caller.volume;
    DescribeClusterRequest.Builder request =
        TimelineLogic.rules(volume).newProbe(TimelineLogic.isBootstrapping(volume));
    if (logic.accepts(volume, volume)) {
      request.setCaller(
          DescribeClusterRequest.Caller.newBuilder()
              .setClusterId(volume.clusterId)
              .setTimeline(volume.identity().timeline())
              .setHasLeader(caller.hasLeader)
              .addAllRecipientUrls(recipient.urlStrings()));
    }
    if (reached.isMember()) {
      logic.onCall(this, reached, request.build());
    } else if (request.hasCaller() && recipient.peerUrls().equals(reached.self.peerUrls())) {
      reached.lastCallStep = step;
      reached.callers.add(new PeerInfo(caller.volume.memberId, "caller", caller.self.peerUrls()));
    }
  }

  /** Returns the process to which the URL of a peer leads, or null if none responds. */
  @Nullable SimulatedProcess dial(SimulatedProcess from, PeerInfo peer) {
    int host = names[SimulatedProcess.slot(peer)];
    SimulatedProcess reached = processes[host];
    return blocked[from.host][host] || reached == null || !isListening(reached) ? null : reached;
  }

  private boolean isListening(SimulatedProcess process) {
    return process.isMember() || (autopilot && process.volume.memberId == 0);
  }

  boolean isUnclaimed(SimulatedProcess process) {
    return step - process.lastCallStep > LISTEN_STEPS;
  }

  String newTimeline() {
    return Long.toHexString(random.nextLong());
  }

  @Nullable PeerInfo creatorOf(@Nullable Long directoryId) {
    return creators.get(directoryId);
  }

  /** Stops a process whose directory belongs to another cluster. */
  void reject(SimulatedProcess process, String error) {
    rejections.add(error);
    processes[process.host] = null;
  }

  /** Returns whether a probe between the leader and a member succeeds, in either direction. */
  boolean isInContact(SimulatedProcess leader, long memberId) {
    return raft.follower(leader, memberId) != null
        || Arrays.stream(processes)
            .filter(Objects::nonNull)
            .filter(process -> process.isMember() && process.volume.memberId == memberId)
            .filter(process -> logic.accepts(process.volume, leader.volume))
            .anyMatch(process -> leader.equals(dial(process, leader.self)));
  }

  void proposeForAutopilot(SimulatedProcess leader, Command change) {
    if (change.toMessage().hasMemberRemove()) {
      for (SimulatedProcess process : processes) {
        assertFalse(
            process != null
                && process.isMember()
                && process.volume.memberId == MemberChanges.memberId(change)
                && process
                    .volume
                    .identity()
                    .ancestors()
                    .equals(leader.volume.identity().ancestors())
                && !process.volume.log.isEmpty()
                && process.volume.log.get(0).equals(leader.volume.log.get(0))
                && (leader.equals(dial(process, leader.self))
                    || process.equals(dial(leader, process.self))),
            EVICTED);
      }
      replacements++;
    }
    raft.change(leader, change);
  }
}
