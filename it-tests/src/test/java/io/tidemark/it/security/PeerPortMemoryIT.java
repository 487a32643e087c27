package io.tidemark.it.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.tidemark.api.peerpb.PeerProto;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Product;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.grpc.GrpcProtos;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Sends the requests that are largest on the heap for their size, on all connections at once, to
 * every method of the peer port that a client without the cluster ID can call.
 */
@Tag("security")
@Tag("long")
class PeerPortMemoryIT {
  private static final int CONNECTIONS = 128;

  /** Nearly all that an unidentified connection may send. */
  private static final int REQUEST_BYTES = 60_000;

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @Test
  void smallMemberWithoutAQuorumSurvives() throws Exception {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "etcd has another peer protocol");
    ProcessCluster cluster =
        clusters.start(ClusterSpec.of(2).flags("--memory-bytes=" + (256 << 20)));
    cluster.kill(1);
    for (Descriptors.ServiceDescriptor service :
        List.of(
            PeerProto.getDescriptor().findServiceByName("Discovery"),
            GrpcProtos.getDescriptor().findServiceByName("RaftServerProtocolService"))) {
      for (Descriptors.MethodDescriptor method : service.getMethods()) {
        String name = service.getFullName() + "/" + method.getName();
        List<ByteString> requests = fillEachRepeatedField(method.getInputType());
        // Nested groups in field 2047.
        requests.add(fill(ByteString.fromHex("fb7f".repeat(90) + "fc7f".repeat(90))));
        for (ByteString request : requests) {
          flood(cluster.member(0).spec().peerPort(), name, request);
          assertTrue(cluster.member(0).isAlive(), name);
        }
      }
    }
    cluster.restart(1);
    cluster.awaitLeader();
    assertEquals(2, cluster.client(0).put("after", "").orThrow().getHeader().getRevision());
  }

  /** Also sets every flag, because one of them makes a request wait for a leader. */
  private static List<ByteString> fillEachRepeatedField(Descriptor type) {
    List<ByteString> messages = new ArrayList<>();
    UnknownFieldSet.Builder flags = UnknownFieldSet.newBuilder();
    for (FieldDescriptor field : type.getFields()) {
      boolean nested = field.getType() == FieldDescriptor.Type.MESSAGE;
      if (field.isRepeated()) {
        messages.add(fill(encode(field, ByteString.copyFromUtf8(nested ? "" : "a"))));
      } else if (nested) {
        fillEachRepeatedField(field.getMessageType())
            .forEach(value -> messages.add(encode(field, value)));
      } else if (field.getType() == FieldDescriptor.Type.BOOL) {
        flags.mergeVarintField(field.getNumber(), 1);
      }
    }
    messages.replaceAll(flags.build().toByteString()::concat);
    return messages;
  }

  private static ByteString encode(FieldDescriptor field, ByteString value) {
    return UnknownFieldSet.newBuilder()
        .mergeLengthDelimitedField(field.getNumber(), value)
        .build()
        .toByteString();
  }

  private static ByteString fill(ByteString element) {
    return ByteString.copyFrom(Collections.nCopies(REQUEST_BYTES / element.size(), element));
  }

  private static void flood(int port, String name, ByteString request) throws InterruptedException {
    MethodDescriptor<InputStream, InputStream> method =
        MethodDescriptor.newBuilder(new PassThrough(), new PassThrough())
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName(name)
            .build();
    List<ManagedChannel> channels = new ArrayList<>();
    CountDownLatch ended = new CountDownLatch(CONNECTIONS);
    try {
      for (int i = 0; i < CONNECTIONS; i++) {
        channels.add(
            NettyChannelBuilder.forAddress("127.0.0.1", port)
                .usePlaintext()
                .disableRetry()
                .directExecutor()
                .build());
        ClientCall<InputStream, InputStream> call =
            channels.get(i).newCall(method, CallOptions.DEFAULT);
        call.start(
            new ClientCall.Listener<>() {
              @Override
              public void onClose(Status status, Metadata trailers) {
                ended.countDown();
              }
            },
            new Metadata());
        call.request(1);
        call.sendMessage(request.newInput());
        call.halfClose();
      }
      assertTrue(ended.await(1, TimeUnit.MINUTES), name);
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
  }

  private static final class PassThrough implements MethodDescriptor.Marshaller<InputStream> {
    @Override
    public InputStream stream(InputStream value) {
      return value;
    }

    @Override
    public InputStream parse(InputStream stream) {
      return stream;
    }
  }
}
