package io.tidemark.raftcore.ratis.transport;

import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.raftcore.config.PeerAddressMapper;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where one member finds the others: member id to current peer URLs.
 *
 * <p>Ratis never takes a changed address, so it is told none; its channels and ours resolve {@link
 * #target} here by way of {@link PeerNameResolverProvider}, and a change reaches them at once.
 * Thread-safe.
 */
public final class PeerAddressBook implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerAddressBook.class);

  private final String localMemberId;
  private final PeerAddressMapper addressMapper;
  private final Map<String, List<URI>> urls = new ConcurrentHashMap<>();

  /** An empty book that nobody looks into yet. */
  public PeerAddressBook(String localMemberId, PeerAddressMapper addressMapper) {
    this.localMemberId = localMemberId;
    this.addressMapper = addressMapper;
  }

  /** From now on the owner's targets lead here. */
  public void register() {
    PeerNameResolverProvider.register(this);
  }

  /** Sets a member's peer URLs and tells open channels. */
  public void put(String memberId, List<URI> peerUrls) {
    List<URI> previous = urls.put(memberId, List.copyOf(peerUrls));
    if (!peerUrls.equals(previous)) {
      PeerNameResolverProvider.notifyChanged(this, memberId);
    }
  }

  String localMemberId() {
    return localMemberId;
  }

  /** What to dial for a member. */
  public String target(String memberId) {
    return PeerNameResolverProvider.SCHEME + "://" + localMemberId + "/" + memberId;
  }

  /** Where to dial for a member's peer URLs. */
  List<PeerNameResolver.Endpoint> endpoints(String memberId) {
    return urls.getOrDefault(memberId, List.of()).stream()
        .map(url -> PeerNameResolver.Endpoint.of(url, addressMapper))
        .toList();
  }

  /** Whether a member has peer URLs, and all of them are Unix sockets. */
  boolean usesUnixSockets(String memberId) {
    List<URI> known = urls.getOrDefault(memberId, List.of());
    return !known.isEmpty() && known.stream().allMatch(Urls::isUnix);
  }

  /** Whether this member knows the ID as that of a current or former member. */
  public boolean contains(String memberId) {
    return urls.containsKey(memberId);
  }

  /** Those that can be dialed: peer URLs of an update are stored as they were given. */
  public static List<URI> dialableUrls(List<String> peerUrls) {
    return peerUrls.stream()
        .map(PeerAddressBook::parseOrEmpty)
        .filter(PeerAddressBook::isDialable)
        .collect(Collectors.toUnmodifiableList());
  }

  private static boolean isDialable(URI url) {
    return Urls.isUnix(url)
        ? !Urls.address(url).isEmpty()
        : !HostPort.of(url).host().isEmpty() && HostPort.of(url).port() >= 0;
  }

  private static URI parseOrEmpty(String text) {
    try {
      return new URI(text);
    } catch (URISyntaxException e) {
      LOG.warn("peer URL {} can't be dialed: {}", text, e.getReason());
      return URI.create("");
    }
  }

  /** From now on the owner's targets lead nowhere. */
  @Override
  public void close() {
    PeerNameResolverProvider.unregister(this);
  }
}
