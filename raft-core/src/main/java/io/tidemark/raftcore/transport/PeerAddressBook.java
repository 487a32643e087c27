package io.tidemark.raftcore.transport;

import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.raftcore.config.PeerAddressMapper;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maps member IDs to their current peer URLs, for one member.
 *
 * <p>Ratis never updates the address of a peer, so its configuration holds only IDs. Each {@link
 * PeerChannel} looks its peer up here, and sees a change immediately. Thread-safe.
 */
public final class PeerAddressBook {
  static final String TARGET_SCHEME = "member";

  private static final Logger LOG = LoggerFactory.getLogger(PeerAddressBook.class);

  private final Set<PeerNameResolver> resolvers = ConcurrentHashMap.newKeySet();
  private final TimelineHeader timelineHeader;
  private final PeerAddressMapper addressMapper;
  private final Map<String, List<URI>> urls = new ConcurrentHashMap<>();
  private volatile Map<String, String> names = Map.of();

  /**
   * Creates an empty address book.
   *
   * @param timelineHeader names the timeline of the local member in its calls
   */
  public PeerAddressBook(TimelineHeader timelineHeader, PeerAddressMapper addressMapper) {
    this.timelineHeader = timelineHeader;
    this.addressMapper = addressMapper;
  }

  /** Sets a member's peer URLs and notifies open channels of a change. */
  public void put(String memberId, List<URI> peerUrls) {
    List<URI> previous = urls.put(memberId, List.copyOf(peerUrls));
    if (!peerUrls.equals(previous)) {
      resolvers.forEach(resolver -> resolver.onUrlsChanged(memberId));
    }
  }

  /** Sets the names of the members, by peer ID. */
  public void setNames(Map<String, String> byPeerId) {
    names = Map.copyOf(byPeerId);
  }

  /** Returns the name of a member for the log, or an empty string if it is not known. */
  public String name(String memberId) {
    return names.getOrDefault(memberId, "");
  }

  /** Forgets the members whose IDs match, and returns whether there were any. */
  public boolean removePeers(Predicate<String> memberIds) {
    return urls.keySet().removeIf(memberIds);
  }

  public String timeline() {
    return timelineHeader.timeline().get();
  }

  public TimelineHeader timelineHeader() {
    return timelineHeader;
  }

  public PeerAddressMapper addressMapper() {
    return addressMapper;
  }

  /** Returns the resolvers of the open channels, which add and remove themselves. */
  Set<PeerNameResolver> resolvers() {
    return resolvers;
  }

  /** Returns the gRPC target that resolves to a member's peer URLs. */
  static String target(String memberId) {
    return TARGET_SCHEME + ":///" + memberId;
  }

  /** Returns a member's peer URLs; empty if the member is unknown. */
  List<URI> urls(String memberId) {
    return urls.getOrDefault(memberId, List.of());
  }

  /** Returns the schemes of a member's peer URLs; empty if the member is unknown. */
  List<PeerScheme> schemes(String memberId) {
    return PeerScheme.allOf(urls(memberId));
  }

  /** Returns whether the ID belongs to a known member. */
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
}
