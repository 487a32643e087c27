package io.tidemark.it.mirror;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.tools.client.MemberClient;

/**
 * A mirror that uses the raw gRPC stub. When the stream ends, it waits for the member to be
 * reachable and resumes after the last revision received, as etcd clients do.
 */
final class GrpcStubMirror implements WatchMirror {
  private final MemberClient member;
  private final ByteString prefix;
  private final MirroredFiles files;

  @GuardedBy("this")
  private int streamCount;

  @GuardedBy("this")
  private boolean closed;

  private GrpcStubMirror(MemberClient member, String prefix) {
    this.member = member;
    this.prefix = ByteString.copyFromUtf8(prefix);
    this.files = new MirroredFiles(prefix);
  }

  static GrpcStubMirror of(MemberClient member, String prefix) {
    GrpcStubMirror mirror = new GrpcStubMirror(member, prefix);
    mirror.openStream();
    return mirror;
  }

  @Override
  public MirroredFiles files() {
    return files;
  }

  /** Returns the number of streams opened so far. */
  synchronized int streamCount() {
    return streamCount;
  }

  private void openStream() {
    synchronized (this) {
      if (closed) {
        return;
      }
      streamCount++;
    }
    StreamObserver<WatchRequest> stream =
        WatchGrpc.newStub(member.channel()).withWaitForReady().watch(new ResponseObserver());
    stream.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(prefix)
                    .setRangeEnd(prefixEnd(prefix))
                    .setStartRevision(files.lastRevision() + 1)
                    .setPrevKv(true))
            .build());
  }

  private static ByteString prefixEnd(ByteString prefix) {
    int last = prefix.size() - 1;
    byte next = (byte) (prefix.byteAt(last) + 1);
    return prefix.substring(0, last).concat(ByteString.copyFrom(new byte[] {next}));
  }

  @Override
  public synchronized void close() {
    closed = true;
  }

  private final class ResponseObserver implements StreamObserver<WatchResponse> {
    @Override
    public void onNext(WatchResponse response) {
      if (response.getCanceled()) {
        files.addViolation("canceled: " + response);
      }
      files.accept(response.getEventsList());
    }

    @Override
    public void onError(Throwable failure) {
      openStream();
    }

    @Override
    public void onCompleted() {
      openStream();
    }
  }
}
