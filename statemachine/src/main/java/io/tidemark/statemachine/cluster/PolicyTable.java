package io.tidemark.statemachine.cluster;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.tidemarkpb.Policy;
import io.tidemark.common.flow.Priority;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.SystemTable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** All policies as of one applied entry, indexed for lookups on event loops. Immutable. */
public final class PolicyTable {
  private final List<Policy> all;
  private final Map<String, Priority> users = new HashMap<>();
  private final Map<String, Priority> certificates = new HashMap<>();
  private final NavigableMap<ByteString, PrefixPolicy> prefixes =
      new TreeMap<>(KeyComparator::compare);

  /**
   * The policy of a prefix.
   *
   * @param parent the policy of the next shorter prefix of this one, if any
   */
  private record PrefixPolicy(
      ByteString prefix, Priority priority, @Nullable PrefixPolicy parent) {}

  /** The policies must be in the order of their rows, in which a prefix precedes its extensions. */
  private PolicyTable(List<Policy> all) {
    this.all = List.copyOf(all);
    for (Policy policy : all) {
      Priority priority =
          policy.hasPriority() ? Priority.parse(policy.getPriority()) : Priority.NORMAL;
      if (policy.hasUser()) {
        users.put(policy.getUser(), priority);
      } else if (policy.hasCertificate()) {
        certificates.put(policy.getCertificate(), priority);
      } else {
        ByteString prefix = policy.getPrefix();
        prefixes.put(prefix, new PrefixPolicy(prefix, priority, longestPrefix(prefix)));
      }
    }
  }

  /**
   * Reads the policies from a store. Blocks on disk reads.
   *
   * @throws IllegalStateException if a row is corrupt
   */
  public static PolicyTable load(ReadView view) {
    List<Policy> all = new ArrayList<>();
    view.tableScan(
        SystemTable.POLICY,
        (key, row) -> {
          try {
            all.add(Policy.parseFrom(row));
          } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("unreadable row in the POLICY table", e);
          }
        });
    return new PolicyTable(all);
  }

  /** Returns the policies of users, certificates and prefixes, each in ascending order. */
  public List<Policy> all() {
    return all;
  }

  /**
   * Returns the priority of a request or a watcher. It comes from the first of these policies that
   * exists: the user's, the certificate's, and that of the longest prefix of the key. The default
   * is {@code normal}.
   *
   * @param user empty if the call has no authenticated user
   * @param certificate supplies the common name of the client certificate; called only if some
   *     certificate has a policy
   * @param key the key, or the start of the range
   */
  public Priority priority(String user, Supplier<Optional<String>> certificate, ByteString key) {
    Priority priority = users.get(user);
    if (priority == null && !certificates.isEmpty()) {
      priority = certificate.get().map(certificates::get).orElse(null);
    }
    if (priority != null) {
      return priority;
    }
    PrefixPolicy prefix = longestPrefix(key);
    return prefix == null ? Priority.NORMAL : prefix.priority;
  }

  private @Nullable PrefixPolicy longestPrefix(ByteString key) {
    // All strings between a key and a prefix of it start with that prefix. Every candidate is
    // therefore the floor entry or one of its ancestors.
    Map.Entry<ByteString, PrefixPolicy> floor = prefixes.floorEntry(key);
    PrefixPolicy candidate = floor == null ? null : floor.getValue();
    while (candidate != null && !key.startsWith(candidate.prefix)) {
      candidate = candidate.parent;
    }
    return candidate;
  }
}
