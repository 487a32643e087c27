package io.tidemark.it.security.tls;

import io.tidemark.tools.process.Product;

/**
 * The expected result of a test case. The last three values are known differences from etcd, which
 * {@code docs/reference/compatibility.md} lists.
 */
enum Expected {
  ACCEPTED,
  REJECTED,
  /** Go accepts the chain, but the JDK's PKIX validator, and therefore Tidemark, does not. */
  REJECTED_BY_PKIX_ONLY,
  /** The peer port compares the client's address with its certificate. */
  REJECTED_ON_PEER_PORT,
  /** Tidemark's client port honors a CA file together with auto TLS. */
  REJECTED_BY_TIDEMARK_CLIENT_PORT_ONLY;

  boolean isAccepted(Product product, boolean peerPort) {
    return switch (this) {
      case ACCEPTED -> true;
      case REJECTED -> false;
      case REJECTED_BY_PKIX_ONLY -> product == Product.ETCD;
      case REJECTED_ON_PEER_PORT -> !peerPort;
      case REJECTED_BY_TIDEMARK_CLIENT_PORT_ONLY -> !(product == Product.TIDEMARK && !peerPort);
    };
  }
}
