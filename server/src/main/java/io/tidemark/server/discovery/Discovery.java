package io.tidemark.server.discovery;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.handler.ssl.SslContext;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.clusterconfig.DiscoveryConfig;
import io.tidemark.clusterconfig.types.MemberIds;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds a new member's initial cluster through etcd's v3 discovery protocol ("Discovery service
 * protocol" in etcd's documentation). Under {@code /_etcd/registry/TOKEN}, the operator puts the
 * number of members in {@code _config/size}, and each member puts {@code NAME=URL} in {@code
 * members/ID}. The first {@code size} of these keys by create revision form the cluster.
 *
 * <p>Unlike in etcd, a member registers with a transaction that fails if another member has
 * registered since it read the list. A rejected member therefore leaves no key behind that would
 * make the token unusable for the others.
 */
public final class Discovery {
  private static final Logger LOG = LoggerFactory.getLogger(Discovery.class);
  private static final Duration BACKOFF = Duration.ofSeconds(1);

  private final DiscoveryConfig config;
  private final String sizeKey;
  private final String membersPrefix;
  private final Registration self;

  /**
   * The last error logged for each endpoint, so that a repeated error is logged only once. Cleared
   * whenever this member reads its own registration.
   */
  private final Map<URI, String> failures = new LinkedHashMap<>();

  private Discovery(DiscoveryConfig config, String name, List<URI> peerUrls) {
    String root = ("/_etcd/registry/" + config.token() + "/").replaceAll("/+", "/");
    long id = MemberIds.memberId(peerUrls, config.token(), OptionalLong.empty());
    this.config = config;
    this.sizeKey = root + "_config/size";
    this.membersPrefix = root + "members";
    this.self = new Registration(membersPrefix + "/" + MemberIds.hex(id), name, peerUrls);
  }

  /**
   * Registers a member, unless it is already registered, and blocks without a timeout until all
   * members have registered.
   *
   * @param peerUrls the member's advertised peer URLs
   * @return the peer URLs by member name, in the order of registration
   * @throws InterruptedIOException if the thread is interrupted
   * @throws IOException if the member cannot join the cluster or the discovery service denies
   *     access; the message gives the cause and the remedy
   */
  public static Map<String, List<URI>> join(DiscoveryConfig config, String name, List<URI> peerUrls)
      throws IOException {
    Discovery discovery = new Discovery(config, name, peerUrls);
    Registration self = discovery.self;
    if (!Registration.parse(self.key(), self.value()).equals(Optional.of(self))) {
      throw new IOException(
          "discovery: cannot register the name \"" + name + "\"; use a --name without '=' or ','");
    }
    return discovery.joinWithRetries();
  }

  private Map<String, List<URI>> joinWithRetries() throws IOException {
    SslContext tls = DiscoveryClient.tls(config);
    for (int round = 0; ; round++) {
      for (URI endpoint : config.endpoints()) {
        try (DiscoveryClient client = new DiscoveryClient(config, endpoint, round, tls)) {
          return joinVia(client);
        } catch (StatusRuntimeException e) {
          if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("discovery: interrupted");
          }
          recordFailure(endpoint, e.getStatus());
        }
      }
      LockSupport.parkNanos(BACKOFF.toNanos());
    }
  }

  /**
   * Logs a failure if it differs from the endpoint's previous one, or throws if it is not
   * retriable.
   */
  private void recordFailure(URI endpoint, Status status) throws IOException {
    String description = status.getDescription();
    if (EtcdError.AUTH_FAILED.message().equals(description)
        || EtcdError.USER_EMPTY.message().equals(description)
        || EtcdError.PERMISSION_DENIED.message().equals(description)) {
      throw new IOException(
          ("discovery: %s responded \"%s\"; set --discovery-user and --discovery-password to a"
                  + " user that may read %s and read and write the prefix %s")
              .formatted(endpoint, description, sizeKey, membersPrefix));
    }
    String error = describe(status);
    if (!error.equals(failures.put(endpoint, error))) {
      LOG.atWarn()
          .addKeyValue("endpoint", endpoint)
          .addKeyValue("error", error)
          .log(
              "request to the discovery service failed; retrying. Check that the service is"
                  + " running, --discovery-endpoints, and the --discovery-* flags for TLS");
    }
  }

  private static String describe(Status status) {
    if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
      return "no response within --discovery-request-timeout";
    }
    Throwable cause = status.getCause();
    return cause == null || cause.getMessage() == null
        ? status.getCode() + ": " + status.getDescription()
        : cause.getMessage();
  }

  /**
   * Runs the protocol against one endpoint. Every iteration starts with a fresh read, so a failed
   * attempt can resume on any endpoint.
   */
  private Map<String, List<URI>> joinVia(DiscoveryClient client) throws IOException {
    client.authenticate();
    while (true) {
      int size = parseClusterSize(client.get(sizeKey));
      RangeResponse response = client.getPrefix(membersPrefix);
      long revision = response.getHeader().getRevision();
      List<Registration> members = parseMembers(response.getKvsList(), size);
      if (!members.contains(self)) {
        requireAdmissible(members, size);
        client.putIfUnchanged(self.key(), self.value(), membersPrefix, revision);
        continue;
      }
      failures.clear();
      boolean complete = members.size() == size;
      LOG.atInfo()
          .addKeyValue("cluster-size", size)
          .addKeyValue("found-peers", members.stream().map(Registration::value).toList())
          .log(
              complete
                  ? "found all needed peers from discovery service"
                  : "waiting for peers from discovery service");
      if (complete) {
        Map<String, List<URI>> cluster = new LinkedHashMap<>();
        members.forEach(member -> cluster.put(member.name(), member.peerUrls()));
        return cluster;
      }
      client.awaitChange(membersPrefix, revision);
    }
  }

  private int parseClusterSize(RangeResponse response) throws IOException {
    if (response.getKvsCount() == 0) {
      throw new IOException(
          "discovery: size key not found; check --discovery-token, or put the number of members in "
              + sizeKey);
    }
    String value = response.getKvs(0).getValue().toStringUtf8();
    if (!value.matches("\\+?0*[1-9]\\d{0,8}")) {
      throw new IOException(
          "discovery: size key is bad: \"%s\"; put the number of members, at least 1, in %s"
              .formatted(value, sizeKey));
    }
    return Integer.parseInt(value);
  }

  /**
   * Returns the first {@code size} registrations by create revision. As in etcd, values without '='
   * are ignored.
   */
  private static List<Registration> parseMembers(List<KeyValue> keys, int size) throws IOException {
    List<KeyValue> first =
        keys.stream()
            .filter(kv -> kv.getValue().toStringUtf8().contains("="))
            .sorted(Comparator.comparingLong(KeyValue::getCreateRevision))
            .limit(size)
            .toList();
    List<Registration> members = new ArrayList<>();
    for (KeyValue kv : first) {
      String key = kv.getKey().toStringUtf8();
      String value = kv.getValue().toStringUtf8();
      Optional<Registration> member = Registration.parse(key, value);
      if (member.isEmpty()) {
        throw new IOException(
            "discovery: invalid peer URL: \"%s\" is not NAME=URL of one member; delete the key %s"
                .formatted(value, key));
      }
      for (Registration earlier : members) {
        member.get().requireCompatible(earlier);
      }
      members.add(member.get());
    }
    return members;
  }

  private void requireAdmissible(List<Registration> members, int size) throws IOException {
    if (members.size() == size) {
      throw new IOException(
          ("discovery: cluster is full: %s are registered; use a new --discovery-token for a new"
                  + " cluster, or `member add` and --initial-cluster to join this one")
              .formatted(members.stream().map(Registration::value).toList()));
    }
    for (Registration member : members) {
      self.requireCompatible(member);
    }
  }
}
