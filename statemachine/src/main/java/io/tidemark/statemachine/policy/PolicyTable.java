package io.tidemark.statemachine.policy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.flow.ClientOptions;
import io.tidemark.api.tidemarkpb.Policy;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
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
  private final Map<String, ClientOptions> users = new HashMap<>();
  private final Map<String, ClientOptions> certificates = new HashMap<>();
  private final NavigableMap<ByteString, PrefixPolicy> prefixes =
      new TreeMap<>(KeyComparator::compare);

  /**
   * The policy of a prefix.
   *
   * @param options includes those that are inherited from shorter prefixes
   * @param parent the policy of the next shorter prefix of this one, if any
   */
  private record PrefixPolicy(KeyRange keys, ClientOptions options, @Nullable PrefixPolicy parent) {
    boolean covers(KeyRange range) {
      if (!range.key().startsWith(keys.key())) {
        return false;
      }
      return range.isSingle()
          || keys.isUnbounded()
          || (!range.isUnbounded()
              && KeyComparator.compare(range.rangeEnd(), keys.rangeEnd()) <= 0);
    }
  }

  /** The policies must be in the order of their rows, in which a prefix precedes its extensions. */
  private PolicyTable(List<Policy> all) {
    this.all = List.copyOf(all);
    for (Policy policy : all) {
      ClientOptions options = PolicySchema.options(policy);
      if (policy.hasUser()) {
        users.put(policy.getUser(), options);
      } else if (policy.hasCertificate()) {
        certificates.put(policy.getCertificate(), options);
      } else {
        PrefixPolicy parent = longestPrefix(KeyRange.single(policy.getPrefix()));
        prefixes.put(
            policy.getPrefix(),
            new PrefixPolicy(
                KeyRange.prefix(policy.getPrefix()),
                parent == null ? options : options.orElse(parent.options),
                parent));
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
   * Returns the options for a request or a watcher. Each option comes from the first of these
   * policies that sets it: the user's, the certificate's, and those of the prefixes that contain
   * the whole range, longest first.
   *
   * @param user empty if the call has no authenticated user
   * @param certificate supplies the common name of the client certificate; called only if some
   *     certificate has a policy
   */
  public ClientOptions options(
      String user, Supplier<Optional<String>> certificate, KeyRange range) {
    ClientOptions options = users.getOrDefault(user, ClientOptions.NONE);
    if (!certificates.isEmpty()) {
      options = options.orElse(certificate.get().map(certificates::get).orElse(ClientOptions.NONE));
    }
    PrefixPolicy prefix = longestPrefix(range);
    return prefix == null ? options : options.orElse(prefix.options);
  }

  private @Nullable PrefixPolicy longestPrefix(KeyRange range) {
    // All strings between a key and a prefix of it start with that prefix. Every candidate is
    // therefore the floor entry or one of its ancestors.
    Map.Entry<ByteString, PrefixPolicy> floor = prefixes.floorEntry(range.key());
    PrefixPolicy candidate = floor == null ? null : floor.getValue();
    while (candidate != null && !candidate.covers(range)) {
      candidate = candidate.parent;
    }
    return candidate;
  }
}
