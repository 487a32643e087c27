package io.tidemark.standby.cluster;

import com.google.common.collect.Iterables;
import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Connects one task to the members of the source in turn, and decides when the source as a whole
 * has another history. One member that was wiped or restored alone must not end the standby, so
 * that takes a majority of the URLs, and several rounds without a member that agrees. Not
 * thread-safe.
 */
public final class SourceConnector {
  /** A host name can have an address for each member. */
  private static final int ROUNDS = 3;

  private final Source source;
  private final LocalCluster local;

  /** The evidence against each URL, since the task last succeeded. */
  private final Map<String, String> contradictions = new LinkedHashMap<>();

  private int attempts;
  private int attemptsAtSuccess;
  private String url = "";

  public SourceConnector(Source source, LocalCluster local) {
    this.source = source;
    this.local = local;
  }

  /**
   * Returns a connection to a member that serves linearizable reads of the history that the standby
   * has copied. Tries each URL once.
   */
  public SourceConnection connect() throws IOException {
    boolean isKnown = local.progress().source().getClusterId() != 0;
    ListMultimap<Long, SourceConnection> found = LinkedListMultimap.create();
    RuntimeException failure = null;
    try {
      for (int i = source.urls().size(); i > 0 && (found.isEmpty() || !isKnown); i--) {
        try {
          dialNext(found);
        } catch (StatusRuntimeException | StandbyException e) {
          RuntimeException named = onFailure(e);
          // A member that responds says more about the source than a member that is down.
          failure = failure == null || !StandbyException.isOutage(e) ? named : failure;
        }
      }
      if (found.isEmpty()) {
        throw Objects.requireNonNull(failure);
      }
      return found
          .get(isKnown ? Iterables.getOnlyElement(found.keySet()) : meantCluster(found))
          .removeFirst();
    } finally {
      found.values().forEach(SourceConnection::close);
    }
  }

  private void dialNext(ListMultimap<Long, SourceConnection> found) throws IOException {
    List<String> urls = source.urls();
    int attempt = attempts++ & Integer.MAX_VALUE;
    url = urls.get(attempt % urls.size());
    SourceMember member = source.dial(url, attempt / urls.size());
    try {
      EtcdRelease release = new EtcdRelease(member.state().version());
      SourceConnection.requireSupported(release, local);
      member.logIn();
      SourceConnection connection =
          new SourceConnection(member, local, String.join(",", urls), release, member.timeline());
      found.put(connection.identify().getClusterId(), connection);
    } catch (RuntimeException e) {
      member.close();
      throw e;
    }
  }

  /** At the first contact, only the members themselves can tell which cluster is meant. */
  private long meantCluster(ListMultimap<Long, SourceConnection> found) {
    for (long id : found.keySet()) {
      int members = found.get(id).size();
      if (2 * members > found.size() && 2 * members >= source.urls().size()) {
        return id;
      }
    }
    throw new StandbyException(
        "too few of the URLs in --standby-of lead to one running cluster; start its members, and list no others");
  }

  /** Notes a failure of the last connection, and returns it with the member's URL. */
  public RuntimeException onFailure(RuntimeException failure) {
    if (failure instanceof StandbyException.Contradiction contradiction) {
      contradictions.put(url, contradiction.evidence());
    }
    String text = url + ": " + StandbyException.describe(failure);
    return StandbyException.isOutage(failure)
        ? Status.UNAVAILABLE.withDescription(text).asRuntimeException()
        : new StandbyException(text);
  }

  /** Notes that the last connection has delivered something that agrees with the standby. */
  public void onSuccess() {
    contradictions.clear();
    attemptsAtSuccess = attempts;
  }

  /** Returns the evidence, once it is certain that the source has another history. */
  public Optional<String> replacement() {
    int urls = source.urls().size();
    return 2 * contradictions.size() > urls && attempts - attemptsAtSuccess >= ROUNDS * urls
        ? contradictions.values().stream().findFirst()
        : Optional.empty();
  }
}
