package io.tidemark.raftcore.transport;

import io.tidemark.common.net.TlsAcceptor;

/**
 * How a peer listener accepts TLS connections.
 *
 * @param verifiesAddress whether a peer's certificate must be for the address that it connects from
 */
public record PeerTls(TlsAcceptor acceptor, boolean verifiesAddress) {}
