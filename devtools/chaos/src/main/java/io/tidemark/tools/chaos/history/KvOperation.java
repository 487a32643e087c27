package io.tidemark.tools.chaos.history;

/**
 * One operation in a history: an invocation and its completion, like Porcupine's {@code Operation}.
 *
 * @param client the client and the member that it used, such as {@code 3@m1}
 * @param request the input of the operation
 * @param startNanos the invocation time, from {@link System#nanoTime}
 * @param endNanos the completion time, from {@link System#nanoTime}
 * @param result the output of the operation
 */
public record KvOperation(
    String client, KvRequest request, long startNanos, long endNanos, KvResult result) {}
