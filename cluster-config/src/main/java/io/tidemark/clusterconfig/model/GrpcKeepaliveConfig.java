package io.tidemark.clusterconfig.model;

import java.time.Duration;

/**
 * Keepalive (HTTP/2 ping) settings for client connections. A zero duration disables the
 * corresponding behavior.
 *
 * @param minTime minimum interval between client pings; a client that pings more often is
 *     disconnected
 * @param interval idle time after which the server pings the client
 * @param timeout time that the client has to acknowledge the server's ping
 */
public record GrpcKeepaliveConfig(Duration minTime, Duration interval, Duration timeout) {}
