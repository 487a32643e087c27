package io.tidemark.it.history;

/**
 * One attempt of one client.
 *
 * @param client who tried, with a member's number: {@code 3@m1}
 * @param request what it asked for
 * @param startNanos this JVM's monotonic clock just before
 * @param endNanos and just after
 * @param result what it was told
 */
public record KvOperation(
    String client, KvRequest request, long startNanos, long endNanos, KvResult result) {}
