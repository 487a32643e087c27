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
 * Makes the term and vote durable before a vote is granted. etcd persists them as the {@code
 * HardState}.
 *
 * <p>Ratis writes the term and vote to a new file, fsyncs it and renames it, but does not fsync the
 * directory. After a power failure the old file may reappear, and the member could vote twice in a
 * term. This interceptor fsyncs the directory before it sends a response that grants a vote.
 * Thread-safe.
 *
 * @param directory the directory of Ratis's {@code raft-meta} file
 */
public record VoteFsyncInterceptor(Path directory, RaftEventListener events)
    implements ServerInterceptor {
  /** Fsyncs the directory. A failure is reported as a fatal error and thrown. */
  public void fsync() {
    try {
      DurableFiles.fsyncDirectory(directory);
    } catch (IOException e) {
      events.onFatalError("persisting the term and vote", e);
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    // Pre-votes are not exempted: they change nothing on disk, so their fsync is cheap.
    return next.startCall(
        RequestVoteCall.isRequestVote(call) ? new RequestVoteCall<>(call, this::fsync) : call,
        headers);
  }
}
