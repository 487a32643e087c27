package io.tidemark.clusterconfig.types;

import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;

/**
 * Compares peer URLs after name resolution, as etcd does at bootstrap and when joining. A name is
 * resolved only if two URLs differ in the host alone. Blocks on DNS. Not thread-safe.
 */
public final class PeerUrlMatcher {
  /**
   * How long to retry DNS lookups at the first start, as in etcd. A pod's DNS record may appear
   * only after the pod has started.
   */
  public static final Duration FIRST_START_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration BACKOFF = Duration.ofSeconds(1);

  private final long deadlineNanos;
  private final Set<String> unresolvedHosts = new TreeSet<>();

  /**
   * Creates a matcher.
   *
   * @param timeout how long from now failed lookups are retried; zero for one attempt each
   */
  public PeerUrlMatcher(Duration timeout) {
    this.deadlineNanos = System.nanoTime() + timeout.toNanos();
  }

  /** Returns whether both lists refer to the same endpoints, in any order. */
  public boolean matches(List<URI> first, List<URI> second) {
    return containsAll(first, second) && containsAll(second, first);
  }

  /**
   * Returns an error message suffix that lists the hosts that failed to resolve, or "" if there are
   * none.
   */
  public String describeFailures() {
    return unresolvedHosts.isEmpty()
        ? ""
        : " (failed to resolve " + String.join(", ", unresolvedHosts) + ")";
  }

  private boolean containsAll(List<URI> urls, List<URI> wanted) {
    return wanted.stream()
        .allMatch(url -> urls.contains(url) || urls.stream().anyMatch(other -> isSame(url, other)));
  }

  private boolean isSame(URI first, URI second) {
    HostPort a = HostPort.of(first);
    HostPort b = HostPort.of(second);
    return first.getScheme().equals(second.getScheme())
        && !Urls.isUnix(first)
        && a.port() == b.port()
        && !Collections.disjoint(resolve(a.host()), resolve(b.host()));
  }

  private List<InetAddress> resolve(String host) {
    while (!unresolvedHosts.contains(host)) {
      try {
        return List.of(InetAddress.getAllByName(host));
      } catch (UnknownHostException e) {
        if (System.nanoTime() - deadlineNanos >= 0 || Thread.currentThread().isInterrupted()) {
          unresolvedHosts.add(host);
        } else {
          LockSupport.parkNanos(BACKOFF.toNanos());
        }
      }
    }
    return List.of();
  }
}
