package io.tidemark.ctl.command.cluster;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Chooses the pod that a rollout can replace without taking the quorum. */
final class RolloutPolicy {
  /** No election takes this long, so pods that are all unready for this time have no quorum. */
  static final Duration OUTAGE = Duration.ofMinutes(1);

  enum State {
    /** The member has not been started in this pod. */
    PENDING,
    /** The member runs for the first time in this pod, and is not ready. It may still vote. */
    UNREADY,
    /** The member has exited at least once, and is not ready. */
    FAILING,
    READY
  }

  /** A pod that is not terminating. It is updated if it has the StatefulSet's current template. */
  record Pod(int ordinal, boolean updated, State state) {
    boolean ready() {
      return state == State.READY;
    }

    @Override
    public String toString() {
      return "pod %d is %s and %s"
          .formatted(
              ordinal, updated ? "updated" : "outdated", state.name().toLowerCase(Locale.ROOT));
    }
  }

  private final int members;
  private final int replicas;

  /**
   * @param members the size of the cluster, which exceeds {@code replicas} after {@code kubectl
   *     scale}
   */
  RolloutPolicy(int members, int replicas) {
    this.members = Math.max(members, replicas);
    this.replicas = replicas;
  }

  /**
   * Returns the pod to replace now, if any.
   *
   * @param pods those with an ordinal below {@code replicas}
   * @param available the number of pods that have been ready for {@code minReadySeconds}
   * @param withoutReadyPod for how long no pod has been ready
   */
  Optional<Pod> next(List<Pod> pods, int available, Duration withoutReadyPod) {
    List<Pod> outdated =
        pods.stream()
            .filter(pod -> !pod.updated())
            .sorted(Comparator.comparingInt(Pod::ordinal).reversed())
            .toList();
    Optional<Pod> pending = outdated.stream().filter(p -> p.state() == State.PENDING).findFirst();
    if (pending.isPresent() || pods.size() < replicas) {
      return pending;
    }
    int quorum = members / 2 + 1;
    long ready = pods.stream().filter(Pod::ready).count();
    if (ready == replicas) {
      boolean hasSpare = ready > quorum || members == 1;
      return hasSpare && available >= replicas ? outdated.stream().findFirst() : Optional.empty();
    }
    // The new template may be what repairs an unready pod. If it has broken a pod itself, it must
    // not spread to one that would recover with the old template.
    List<State> updated = pods.stream().filter(Pod::updated).map(Pod::state).toList();
    boolean safe =
        ready >= quorum
            ? updated.stream().allMatch(State.READY::equals)
            : withoutReadyPod.compareTo(OUTAGE) >= 0
                && updated.stream().allMatch(State.UNREADY::equals);
    return safe ? outdated.stream().filter(pod -> !pod.ready()).findFirst() : Optional.empty();
  }
}
