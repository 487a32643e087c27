package io.tidemark.tools.chaos.nemesis;

import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.MemberProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Kills and restarts member processes, or pauses and resumes them (SIGSTOP, SIGCONT). */
final class ProcessFault implements Fault {
  private final ProcessCluster cluster;
  private final Set<Integer> targets;
  private final boolean kill;
  private final List<Long> pids = new ArrayList<>();

  private ProcessFault(ProcessCluster cluster, Set<Integer> targets, boolean kill) {
    this.cluster = cluster;
    this.targets = Set.copyOf(targets);
    this.kill = kill;
  }

  static Fault kill(ProcessCluster cluster, Set<Integer> targets) {
    return new ProcessFault(cluster, targets, true);
  }

  static Fault pause(ProcessCluster cluster, int target) {
    return new ProcessFault(cluster, Set.of(target), false);
  }

  @Override
  public void inject() {
    for (int target : targets) {
      MemberProcess process = cluster.member(target);
      pids.add(process.pid());
      if (kill) {
        process.kill();
      } else {
        process.pause();
      }
    }
  }

  @Override
  public Set<Integer> targets() {
    return targets;
  }

  @Override
  public boolean forcesElection() {
    return targets.size() * 2 < cluster.size();
  }

  @Override
  public String evidence() {
    for (int target : targets) {
      MemberProcess process = cluster.member(target);
      if (kill ? process.isAlive() : !isStopped(process.pid())) {
        return "";
      }
    }
    return (kill ? "killed: process " : "paused: process ") + pids;
  }

  /** Returns whether {@code /proc} shows the process as stopped by a signal. */
  private static boolean isStopped(long pid) {
    try {
      String stat = Files.readString(Path.of("/proc/" + pid + "/stat"));
      return stat.startsWith("T", stat.lastIndexOf(')') + 2);
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public void heal() {
    for (int target : targets) {
      if (kill) {
        cluster.member(target).start();
      } else {
        cluster.member(target).resume();
      }
    }
  }
}
