package io.tidemark.server.testing;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.healthpb.HealthGrpc;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3lockpb.LockGrpc;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Lists all RPCs of the API and calls them with empty requests. */
public final class EmptyRpcs {
  public static final List<ServiceDescriptor> SERVICES =
      List.of(
          KVGrpc.getServiceDescriptor(),
          WatchGrpc.getServiceDescriptor(),
          LeaseGrpc.getServiceDescriptor(),
          ClusterGrpc.getServiceDescriptor(),
          MaintenanceGrpc.getServiceDescriptor(),
          AuthGrpc.getServiceDescriptor(),
          LockGrpc.getServiceDescriptor(),
          ElectionGrpc.getServiceDescriptor(),
          ConsoleGrpc.getServiceDescriptor(),
          HealthGrpc.getServiceDescriptor());

  private EmptyRpcs() {}

  public static Stream<MethodDescriptor<?, ?>> methods() {
    return SERVICES.stream().map(ServiceDescriptor::getMethods).flatMap(Collection::stream);
  }

  /**
   * Calls a method with one empty message. The future yields the final status, or OK if a response
   * arrives first. The call is then cancelled, so that a stream does not stay open.
   *
   * @param seconds the call's deadline
   */
  public static CompletableFuture<Status> callWithEmptyRequest(
      Channel channel, MethodDescriptor<?, ?> method, long seconds) {
    return call(channel, method, new byte[0], seconds);
  }

  /** Like {@link #callWithEmptyRequest}, with a serialized request. */
  public static CompletableFuture<Status> call(
      Channel channel, MethodDescriptor<?, ?> method, byte[] request, long seconds) {
    CompletableFuture<Status> result = new CompletableFuture<>();
    ClientCall<byte[], byte[]> call =
        channel.newCall(
            method.toBuilder(new ByteArrayMarshaller(), new ByteArrayMarshaller()).build(),
            CallOptions.DEFAULT.withDeadlineAfter(seconds, TimeUnit.SECONDS));
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(byte[] message) {
            result.complete(Status.OK);
            call.cancel("response received", null);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            result.complete(status);
          }
        },
        new Metadata());
    call.sendMessage(request);
    call.halfClose();
    // Last, because onMessage may cancel the call, and halfClose fails on a cancelled call.
    call.request(1);
    return result;
  }

  /** Passes serialized messages through unchanged. */
  private static final class ByteArrayMarshaller implements MethodDescriptor.Marshaller<byte[]> {
    @Override
    public InputStream stream(byte[] value) {
      return new ByteArrayInputStream(value);
    }

    @Override
    public byte[] parse(InputStream stream) {
      try (stream) {
        return stream.readAllBytes();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
