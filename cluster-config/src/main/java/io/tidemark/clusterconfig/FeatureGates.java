package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.types.GoBool;
import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.clusterconfig.types.Redaction;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.bouncycastle.util.IPAddress;
import org.jspecify.annotations.Nullable;

/**
 * Parses {@code --feature-gates}. Two of etcd's gates are aliases for flags; the others control
 * features that Tidemark does not have and only cause a warning. All known gates are listed so that
 * a misspelled name is rejected.
 */
final class FeatureGates {
  private static final Map<String, String> FLAG_BY_GATE =
      Map.of(
          "InitialCorruptCheck", "initial-corrupt-check",
          "CompactHashCheck", "compact-hash-check-enabled");

  private static final Set<String> IGNORED_GATES =
      Set.of(
          "AllBeta",
          "StopGRPCServiceOnDefrag",
          "LeaseCheckpoint",
          "LeaseCheckpointPersist",
          "PriorityRequest",
          "TxnModeWriteWithSharedBuffer",
          "FastLeaseKeepAlive");

  private final FlagValues flags;
  private final Map<String, Boolean> byFlag = new HashMap<>();

  private @Nullable Boolean setMemberLocalAddr;

  private FeatureGates(FlagValues flags) {
    this.flags = flags;
  }

  /** Parses the gates and records errors and warnings in {@code flags}. */
  static FeatureGates read(FlagValues flags) {
    FeatureGates gates = new FeatureGates(flags);
    flags.list("feature-gates").forEach(gates::add);
    return gates;
  }

  private void add(String gate) {
    int equals = gate.indexOf('=');
    Optional<Boolean> enabled =
        equals < 0 ? Optional.empty() : GoBool.parse(gate.substring(equals + 1).trim());
    if (enabled.isEmpty()) {
      flags.addInvalidValue("feature-gates", "missing bool value for " + show(gate));
      return;
    }
    String name = gate.substring(0, equals).trim();
    String flag = FLAG_BY_GATE.get(name);
    if (flag != null) {
      byFlag.put(flag, enabled.get());
    } else if (name.equals("SetMemberLocalAddr")) {
      setMemberLocalAddr = enabled.get();
    } else if (name.equals("AllAlpha")) {
      setMemberLocalAddr = Objects.requireNonNullElse(setMemberLocalAddr, enabled.get());
      FLAG_BY_GATE.values().forEach(alpha -> byFlag.putIfAbsent(alpha, enabled.get()));
    } else if (IGNORED_GATES.contains(name)) {
      flags.addWarning("feature gate " + name + " is accepted but has no effect");
    } else {
      flags.addInvalidValue("feature-gates", "unrecognized feature gate: " + show(name));
    }
  }

  private String show(String part) {
    return Redaction.show(part, flags.string("feature-gates"));
  }

  /** Returns the value of a boolean flag, or of its feature gate if the gate is set. */
  boolean isEnabled(String flag) {
    Boolean gate = byFlag.get(flag);
    if (gate == null) {
      return flags.bool(flag);
    }
    if (flags.isSet(flag)) {
      flags.addWarning("--feature-gates overrides --" + flag);
    }
    return gate;
  }

  /**
   * With SetMemberLocalAddr, returns the first advertised IP address that other hosts can reach. A
   * member with several addresses then dials from the one in its certificate.
   */
  @Nullable InetAddress localAddress(List<URI> advertisedPeerUrls) {
    if (!Boolean.TRUE.equals(setMemberLocalAddr)) {
      return null;
    }
    for (URI url : advertisedPeerUrls) {
      String host = HostPort.of(url).host();
      try {
        InetAddress address = IPAddress.isValid(host) ? InetAddress.getByName(host) : null;
        if (address != null && !address.isLoopbackAddress() && !address.isAnyLocalAddress()) {
          return address;
        }
      } catch (UnknownHostException e) {
        flags.addInvalidValue("initial-advertise-peer-urls", host + " is no valid IP address");
      }
    }
    return null;
  }
}
