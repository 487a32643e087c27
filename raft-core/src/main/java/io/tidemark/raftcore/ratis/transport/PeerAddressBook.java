package io.tidemark.raftcore.ratis.transport;

import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.raftcore.config.PeerAddressMapper;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maps member IDs to their current peer URLs, for one member.
 *
 * <p>Ratis never updates the address of a peer, so it would keep dialing the old URL after a member
 * update. It is therefore given a symbolic {@link #target} instead. Ratis's channels and Tidemark's
 * resolve the target in this address book through {@link PeerNameResolverProvider}, and see a
 * change immediately. Thread-safe.
 */
public final class PeerAddressBook implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerAddressBook.class);

  private final String localMemberId;
  private final Supplier<String> timeline;
  private final PeerAddressMapper addressMapper;
  private final Map<String, List<URI>> urls = new ConcurrentHashMap<>();

  /**
   * Creates an empty address book. Channels use it only after {@link #register}.
   *
   * @param timeline supplies the timeline that the local member names in its calls
   */
  public PeerAddressBook(
      String localMemberId, Supplier<String> timeline, PeerAddressMapper addressMapper) {
    this.timeline = timeline;
    this.localMemberId = localMemberId;
    this.addressMapper = addressMapper;
  }

  /** Makes the local member's targets resolve through this address book. */
  public void register() {
    PeerNameResolverProvider.register(this);
  }

  /** Sets a member's peer URLs and notifies open channels of a change. */
  public void put(String memberId, List<URI> peerUrls) {
    List<URI> previous = urls.put(memberId, List.copyOf(peerUrls));
    if (!peerUrls.equals(previous)) {
      PeerNameResolverProvider.notifyChanged(this, memberId);
    }
  }

  public String timeline() {
    return timeline.get();
  }

  public PeerAddressMapper addressMapper() {
    return addressMapper;
  }

  String localMemberId() {
    return localMemberId;
  }

  /** Returns the gRPC target with which the local member dials a member. */
  public String target(String memberId) {
    return PeerNameResolverProvider.SCHEME + "://" + localMemberId + "/" + memberId;
  }

  /** Returns the endpoints of a member's peer URLs; empty if the member is unknown. */
  List<PeerNameResolver.Endpoint> endpoints(String memberId) {
    return urls.getOrDefault(memberId, List.of()).stream()
        .map(url -> PeerNameResolver.Endpoint.of(url, addressMapper))
        .toList();
  }

  /** Returns the schemes of a member's peer URLs; empty if the member is unknown. */
  List<PeerScheme> schemes(String memberId) {
    return PeerScheme.allOf(urls.getOrDefault(memberId, List.of()));
  }

  /** Returns whether the ID belongs to a known current or former member. */
  public boolean contains(String memberId) {
    return urls.containsKey(memberId);
  }

  /**
   * Returns the URLs that can be dialed. A member update stores peer URLs as given, so some may be
   * invalid.
   */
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
      LOG.warn("ignoring invalid peer URL {}: {}", text, e.getReason());
      return URI.create("");
    }
  }

  /** Unregisters this address book from name resolution. */
  @Override
  public void close() {
    PeerNameResolverProvider.unregister(this);
  }
}
