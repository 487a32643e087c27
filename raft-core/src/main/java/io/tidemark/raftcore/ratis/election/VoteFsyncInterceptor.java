package io.tidemark.raftcore.ratis.election;

import io.tidemark.raftcore.ratis.log.RaftEventListener;
import io.tidemark.raftcore.snapshot.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Has term and vote outlast a loss of power before anybody relies on them.
 *
 * <p>Ratis syncs a new file with them, but not its renaming: the old one may be back afterwards,
 * and the member vote twice in a term. Thread-safe.
 *
 * @param directory where that file is
 */
public record VoteFsyncInterceptor(Path directory, RaftEventListener events)
    implements ServerInterceptor {
  /** Blocks on the disk. A failure is a fault, and is thrown. */
  public void fsync() {
    try {
      DurableFiles.fsyncDirectory(directory);
    } catch (IOException e) {
      events.onFatalError("keeping term and vote", e);
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    // A pre-vote has changed nothing, and then syncing costs little.
    return next.startCall(
        RequestVoteCall.isRequestVote(call) ? new RequestVoteCall<>(call, this::fsync) : call,
        headers);
  }
}
