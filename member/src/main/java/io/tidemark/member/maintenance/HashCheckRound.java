package io.tidemark.member.maintenance;

import io.tidemark.api.peerpb.PeerHashKvRequest;
import io.tidemark.api.peerpb.PeerHashKvResponse;
import io.tidemark.common.concurrent.Futures;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Collects the KV hashes of all members for one request, polling those that are still hashing.
 * Unreachable or lagging members are skipped after several polls in which no member is hashing.
 * Confined to the executor of its {@link HashCheckContext}.
 */
final class HashCheckRound {
  /**
   * Gives up on the members without a hash after more than this many consecutive polls in which
   * none reports that it is still hashing.
   */
  private static final int MAX_IDLE_POLLS = 5;

  private final PeerHashKvRequest request;
  private final List<Long> members;
  private final HashCheckContext context;
  private final BooleanSupplier shouldContinue;
  private final Map<Long, Optional<Integer>> responses = new TreeMap<>();
  private final CompletableFuture<Map<Long, Integer>> hashes = new CompletableFuture<>();
  private int idlePolls;

  private HashCheckRound(
      PeerHashKvRequest request,
      List<Long> members,
      HashCheckContext context,
      BooleanSupplier shouldContinue) {
    this.request = request;
    this.members = members;
    this.context = context;
    this.shouldContinue = shouldContinue;
  }

  /**
   * Polls the members until the round is complete or {@code shouldContinue} returns false.
   *
   * @return the received hashes by member ID, or an empty map if the round was aborted; completes
   *     on the context's executor
   */
  static CompletableFuture<Map<Long, Integer>> run(
      PeerHashKvRequest request,
      List<Long> members,
      HashCheckContext context,
      BooleanSupplier shouldContinue) {
    HashCheckRound hashCheckRound = new HashCheckRound(request, members, context, shouldContinue);
    hashCheckRound.poll();
    return hashCheckRound.hashes;
  }

  private void poll() {
    if (!shouldContinue.getAsBoolean()) {
      hashes.complete(Map.of());
      return;
    }
    List<Long> remaining = members.stream().filter(id -> !responses.containsKey(id)).toList();
    List<CompletableFuture<Boolean>> stillHashing = new ArrayList<>();
    for (long id : remaining) {
      stillHashing.add(
          context
              .fetchHash(id, request)
              .handleAsync(
                  (response, failure) -> failure == null && recordResponse(id, response),
                  context.executor()));
    }
    Futures.logFailure(
        CompletableFuture.allOf(stillHashing.toArray(CompletableFuture<?>[]::new))
            .thenRunAsync(() -> onPollFinished(stillHashing), context.executor()));
  }

  private void onPollFinished(List<CompletableFuture<Boolean>> stillHashing) {
    idlePolls = stillHashing.stream().anyMatch(CompletableFuture::join) ? 0 : idlePolls + 1;
    if (responses.size() == members.size() || idlePolls > MAX_IDLE_POLLS) {
      Map<Long, Integer> collected = new TreeMap<>();
      responses.forEach((id, hash) -> hash.ifPresent(value -> collected.put(id, value)));
      hashes.complete(collected);
    } else {
      context.retryLater(this::poll);
    }
  }

  /** Records a response and returns whether the member is still hashing. */
  private boolean recordResponse(long id, PeerHashKvResponse response) {
    switch (response.getState()) {
      case READY -> responses.put(id, Optional.of(response.getHash()));
      case UNAVAILABLE, UNRECOGNIZED -> responses.put(id, Optional.empty());
      case HASHING, BEHIND -> {}
    }
    return response.getState() == PeerHashKvResponse.State.HASHING;
  }
}
