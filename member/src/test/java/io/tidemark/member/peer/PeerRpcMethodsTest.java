package io.tidemark.member.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors;
import io.grpc.MethodDescriptor;
import io.tidemark.api.peerpb.PeerProto;
import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.peer.PeerClient;
import io.tidemark.raftcore.peer.PeerRpcMethods;
import io.tidemark.raftcore.peer.ReverseStreamRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PeerRpcMethodsTest {
  private static final UUID GROUP = new UUID(1, 2);

  private final PeerRpcMethods methods = new PeerRpcMethods(GROUP);

  private List<MethodDescriptor<?, ?>> allMethods() {
    MemberRpc rpc =
        new MemberRpc(
            new PeerClient(
                methods,
                peerId -> fail("no call is made"),
                new ReverseStreamRegistry(methods, "1", peerId -> true, Duration.ofSeconds(1)),
                new PeerMetrics(new MetricRegistry(), "1")));
    List<MethodDescriptor<?, ?>> leaderMethods =
        List.of(methods.forward, methods.readIndex, rpc.leaseRenew, rpc.changeMembers);
    List<MethodDescriptor<?, ?>> all =
        new ArrayList<>(List.of(DiscoveryRpc.DESCRIBE_CLUSTER, DiscoveryRpc.JOIN));
    all.addAll(leaderMethods);
    all.addAll(List.of(rpc.hashKv, rpc.status, methods.ping));
    leaderMethods.forEach(method -> all.add(methods.reverse(method)));
    return all;
  }

  @Test
  void unknownFieldsAreNotRetained() {
    ByteString unknownField = ByteString.fromHex("f87f01"); // field 2047 with the value 1
    for (MethodDescriptor<?, ?> method : allMethods()) {
      assertEquals(
          method.parseRequest(ByteString.EMPTY.newInput()),
          method.parseRequest(unknownField.newInput()),
          method.getFullMethodName());
      assertEquals(
          method.parseResponse(ByteString.EMPTY.newInput()),
          method.parseResponse(unknownField.newInput()),
          method.getFullMethodName());
    }
  }

  @Test
  void methodsMatchTheProtoFile() {
    List<String> declared = new ArrayList<>();
    for (Descriptors.ServiceDescriptor service : PeerProto.getDescriptor().getServices()) {
      String suffix = service.getName().equals("Discovery") ? "" : "." + GROUP;
      for (Descriptors.MethodDescriptor method : service.getMethods()) {
        declared.add(
            String.join(
                " ",
                service.getFullName() + suffix + "/" + method.getName(),
                method.isClientStreaming() ? "BIDI_STREAMING" : "UNARY",
                method.getInputType().getName(),
                method.getOutputType().getName()));
      }
    }
    assertEquals(declared, allMethods().stream().map(PeerRpcMethodsTest::signature).toList());
  }

  private static String signature(MethodDescriptor<?, ?> method) {
    return String.join(
        " ",
        method.getFullMethodName(),
        method.getType().name(),
        method.parseRequest(ByteString.EMPTY.newInput()).getClass().getSimpleName(),
        method.parseResponse(ByteString.EMPTY.newInput()).getClass().getSimpleName());
  }
}
