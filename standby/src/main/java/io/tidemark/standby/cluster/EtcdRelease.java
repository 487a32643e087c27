package io.tidemark.standby.cluster;

import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * What a standby must know about the release of its source. The versions are those of etcd's
 * changelog.
 *
 * @param version as a member reports it, such as {@code 3.5.21}
 */
public record EtcdRelease(String version) {
  private static final Pattern NUMBERS = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})\\.(\\d{1,4})");

  /**
   * Returns why no standby may follow this release. Before 3.5, no call tells of a change of users.
   * Before 3.5.5, a member can acknowledge a write that it then loses, and an entry that changes
   * nothing can keep it from starting (etcd issues 14370 and 14382).
   */
  public Optional<String> refusal() {
    return isBefore(5, 5)
        ? Optional.of(
            "a standby cannot follow etcd %s safely; upgrade the source to the latest 3.5 or a later release (at least 3.5.5), or migrate with a snapshot"
                .formatted(version))
        : Optional.empty();
  }

  /** Returns whether a watch can miss the deletions of the compact revision (etcd issue 19179). */
  public boolean losesCompactedDeletions() {
    return isBefore(5, 18);
  }

  /** Returns whether an alarm turns off the checks of permissions (etcd pull request 22386). */
  public boolean dropsPermissionsBehindAlarm() {
    return isBefore(5, 36);
  }

  /** Returns whether the release can have a v2 store. */
  public boolean hasV2Api() {
    return isBefore(6, 0);
  }

  /** Returns whether the start of the response to {@code GET /v2/keys/} lists a key. */
  public static boolean listsV2Keys(String json) {
    return json.contains("\"nodes\":[{");
  }

  private boolean isBefore(int minor, int patch) {
    Matcher numbers = NUMBERS.matcher(version);
    return !numbers.lookingAt()
        || Arrays.compare(
                IntStream.of(1, 2, 3).map(i -> Integer.parseInt(numbers.group(i))).toArray(),
                new int[] {3, minor, patch})
            < 0;
  }
}
