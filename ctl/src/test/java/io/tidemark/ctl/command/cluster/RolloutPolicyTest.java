package io.tidemark.ctl.command.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.ctl.command.cluster.RolloutPolicy.Pod;
import io.tidemark.ctl.command.cluster.RolloutPolicy.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RolloutPolicyTest {
  /** Each pod is the initial of its state, in upper case if it is updated, or a dash if missing. */
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "the highest ordinal goes first,                rrr,   3, 3, 0,  2",
    "the next follows,                              rrR,   3, 3, 0,  1",
    "nothing is outdated,                           RRR,   3, 3, 0,  -1",
    "a pod has only just become ready,              rrR,   3, 2, 0,  -1",
    "a pod that is down goes first,                 urr,   3, 2, 0,  0",
    "a pod has gone down during the rollout,        frR,   3, 2, 0,  0",
    "an updated pod is down,                        Urr,   3, 2, 0,  -1",
    "a pod is terminating,                          -rr,   3, 2, 0,  -1",
    "an unready pod may be part of the quorum,      uur,   3, 1, 0,  -1",
    "a broken template does not spread,             urrrF, 5, 3, 0,  -1",
    "nor does it during an outage,                  fuF,   3, 0, 60, -1",
    "nor does an image that cannot be pulled,       fuP,   3, 0, 60, -1",
    "an election is no outage,                      uuu,   3, 0, 59, -1",
    "an outage is repaired,                         fff,   3, 0, 60, 2",
    "the repair does not wait for a quorum,         ffU,   3, 0, 60, 1",
    "a pod that has not started has no vote,        p-P,   3, 0, 0,  0",
    "kubectl scale has left no member to spare,     rrr,   5, 3, 0,  -1",
    "kubectl scale has added members,               rrrrr, 3, 5, 0,  4",
    "a single member cannot avoid an interruption,  r,     1, 1, 0,  0"
  })
  void choosesTheNextPod(
      String scenario, String states, int members, int available, int outageSeconds, int expected) {
    List<Pod> pods = new ArrayList<>();
    for (int ordinal = 0; ordinal < states.length(); ordinal++) {
      char initial = states.charAt(ordinal);
      for (State state : State.values()) {
        if (state.name().charAt(0) == Character.toUpperCase(initial)) {
          pods.add(new Pod(ordinal, Character.isUpperCase(initial), state));
        }
      }
    }
    assertEquals(
        expected,
        new RolloutPolicy(members, states.length())
            .next(pods, available, Duration.ofSeconds(outageSeconds))
            .map(Pod::ordinal)
            .orElse(-1),
        scenario);
  }
}
