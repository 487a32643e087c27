package io.tidemark.raftcore.ratis.transport;

import io.tidemark.raftcore.config.PeerAddressMapper;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import org.apache.ratis.thirdparty.io.grpc.NameResolver;
import org.apache.ratis.thirdparty.io.grpc.NameResolverProvider;
import org.apache.ratis.thirdparty.io.grpc.NameResolverRegistry;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.jspecify.annotations.Nullable;

/**
 * Leads gRPC from a target to the address book that knows it: {@code member://<who dials>/<hex id>}
 * to that member's own book, {@code member:///<hex id>} to anybody's. The group's configuration
 * holds targets of whoever led first; where that one doesn't run, they are anybody's too.
 *
 * <p>There is one per JVM, because gRPC looks resolvers up globally; it holds the books of the
 * members that run, and nothing else. Member ids are unique per cluster, so several members and
 * clusters can share it. Thread-safe.
 */
public final class PeerNameResolverProvider extends NameResolverProvider {
  /** Scheme of the targets. */
  static final String SCHEME = "member";

  /** Set for a channel to one peer URL, which needs no address book. */
  private static final NameResolver.Args.Key<PeerNameResolver.Endpoint> ENDPOINT =
      NameResolver.Args.Key.create("tidemark-peer-endpoint");

  private static final PeerNameResolverProvider INSTANCE = new PeerNameResolverProvider();

  private final Map<String, PeerAddressBook> books = new ConcurrentHashMap<>();
  private final Set<Resolver> resolvers = new CopyOnWriteArraySet<>();

  static {
    NameResolverRegistry.getDefaultRegistry().register(INSTANCE);
  }

  private PeerNameResolverProvider() {}

  /** The address of a member that a whole group agrees on: it says nothing of who dials. */
  public static String anyones(String memberId) {
    return SCHEME + ":///" + memberId;
  }

  /** Begins a channel to whichever member listens on a peer URL. */
  static NettyChannelBuilder channelTo(URI peerUrl, PeerAddressMapper routes) {
    return NettyChannelBuilder.forTarget(anyones("url"))
        .setNameResolverArg(ENDPOINT, PeerNameResolver.Endpoint.of(peerUrl, routes));
  }

  /** From now on the owner's targets are looked up there. */
  static void add(PeerAddressBook book) {
    INSTANCE.books.put(book.owner(), book);
  }

  /** Ends {@link #add}, unless another book of the same member took over. */
  static void remove(PeerAddressBook book) {
    INSTANCE.books.remove(book.owner(), book);
  }

  /** Tells open channels of a member's new addresses. */
  static void changed(PeerAddressBook book, String memberId) {
    for (Resolver resolver : INSTANCE.resolvers) {
      if (resolver.asks(book, memberId)) {
        resolver.onEndpointsChanged();
      }
    }
  }

  @Override
  protected boolean isAvailable() {
    return true;
  }

  @Override
  protected int priority() {
    return 5;
  }

  @Override
  public String getDefaultScheme() {
    return SCHEME;
  }

  @Override
  public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
    if (!SCHEME.equals(target.getScheme())) {
      return null;
    }
    PeerNameResolver.Endpoint fixed = args.getArg(ENDPOINT);
    if (fixed != null) {
      return new PeerNameResolver(
          target.getPath().substring(1), () -> List.of(fixed), () -> fixed.socket() != null, args);
    }
    String dialer = target.getAuthority() == null ? "" : target.getAuthority();
    return new Resolver(dialer, target.getPath().substring(1), args);
  }

  private @Nullable PeerAddressBook book(String dialer, String memberId) {
    PeerAddressBook own = books.get(dialer);
    if (own != null) {
      return own;
    }
    return books.values().stream().filter(book -> book.knows(memberId)).findFirst().orElse(null);
  }

  private List<PeerNameResolver.Endpoint> endpoints(String dialer, String memberId) {
    PeerAddressBook book = book(dialer, memberId);
    return book == null ? List.of() : book.endpoints(memberId);
  }

  private boolean isUnix(String dialer, String memberId) {
    PeerAddressBook book = book(dialer, memberId);
    return book != null && book.isUnix(memberId);
  }

  /** A resolver that is notified when its member's peer URLs change. */
  private final class Resolver extends PeerNameResolver {
    private final String dialer;
    private final String memberId;

    Resolver(String dialer, String memberId, Args args) {
      super(memberId, () -> endpoints(dialer, memberId), () -> isUnix(dialer, memberId), args);
      this.dialer = dialer;
      this.memberId = memberId;
    }

    boolean asks(PeerAddressBook book, String changed) {
      return memberId.equals(changed)
          && (dialer.equals(book.owner()) || !books.containsKey(dialer));
    }

    @Override
    public void start(Listener2 listener) {
      resolvers.add(this);
      super.start(listener);
    }

    @Override
    public void shutdown() {
      resolvers.remove(this);
      super.shutdown();
    }
  }
}
