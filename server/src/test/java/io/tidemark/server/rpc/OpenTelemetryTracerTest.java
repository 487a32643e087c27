package io.tidemark.server.rpc;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.ServerCalls;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.server.testing.SingleMemberCluster;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the spans that a member exports, with a gRPC server that decodes OTLP as the collector. */
@Timeout(60)
final class OpenTelemetryTracerTest {
  private static final String TRACE_ID = "0af7651916cd43dd8448eb211c80319c";
  private static final String CALLER_SPAN_ID = "b7ad6b7169203331";
  private static final PutRequest PUT =
      PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();

  private final BlockingQueue<ExportedSpan> spans = new LinkedBlockingQueue<>();

  @TempDir Path data;
  private Server collector;

  private record ExportedSpan(
      String resource,
      String traceId,
      String id,
      String parentId,
      String name,
      long start,
      long end) {}

  @BeforeEach
  void startCollector() throws IOException {
    String service = "opentelemetry.proto.collector.trace.v1.TraceService";
    MethodDescriptor.Marshaller<Empty> anyMessage =
        ProtoUtils.marshaller(Empty.getDefaultInstance());
    MethodDescriptor<Empty, Empty> export =
        MethodDescriptor.newBuilder(anyMessage, anyMessage)
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName(service + "/Export")
            .build();
    ServerCalls.UnaryMethod<Empty, Empty> handler =
        (request, response) -> {
          decode(request.getUnknownFields());
          response.onNext(Empty.getDefaultInstance());
          response.onCompleted();
        };
    collector =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(
                ServerServiceDefinition.builder(service)
                    .addMethod(export, ServerCalls.asyncUnaryCall(handler))
                    .build())
            .build()
            .start();
  }

  @AfterEach
  void stopCollector() {
    collector.shutdownNow();
  }

  @Test
  void continuesTheCallersTraceWithASpanForEachStageOfAWrite() throws Exception {
    try (SingleMemberCluster server = start("--distributed-tracing-instance-id=first-member")) {
      var unused = KVGrpc.newBlockingStub(server.channel).put(PUT);
      unused = withParent(server, "00").put(PUT);
      unused = withParent(server, "01").put(PUT);
    }
    List<String> names = new ArrayList<>();
    List<ExportedSpan> stages = new ArrayList<>();
    ExportedSpan span;
    while (!(span = spans.take()).name().equals("etcdserverpb.KV/Put")) {
      names.add(span.name());
      stages.add(span);
    }
    assertEquals(List.of("handling", "queue", "commit", "apply", "reply"), names);
    assertEquals(List.of(TRACE_ID, CALLER_SPAN_ID), List.of(span.traceId(), span.parentId()));
    assertTrue(
        span.resource().matches("(?s).*first-member.*service.name.*etcd.*"), span.resource());
    for (int i = 0; i < stages.size(); i++) {
      ExportedSpan stage = stages.get(i);
      assertEquals(List.of(TRACE_ID, span.id()), List.of(stage.traceId(), stage.parentId()));
      assertEquals(i + 1 < stages.size() ? stages.get(i + 1).start() : span.end(), stage.end());
    }
  }

  @Test
  void samplesRequestsWithoutATraceAtTheConfiguredRate() throws Exception {
    try (SingleMemberCluster server = start("--distributed-tracing-sampling-rate=1000000")) {
      var unused =
          KVGrpc.newBlockingStub(server.channel)
              .range(RangeRequest.newBuilder().setKey(PUT.getKey()).build());
    }
    ExportedSpan span;
    do {
      span = spans.take();
    } while (!span.parentId().isEmpty());
    assertEquals("etcdserverpb.KV/Range", span.name());
  }

  private SingleMemberCluster start(String flag) throws Exception {
    return SingleMemberCluster.start(
        data,
        "--enable-distributed-tracing",
        "--distributed-tracing-address=127.0.0.1:" + collector.getPort(),
        flag);
  }

  private static KVGrpc.KVBlockingStub withParent(SingleMemberCluster server, String traceFlags) {
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER),
        String.join("-", "00", TRACE_ID, CALLER_SPAN_ID, traceFlags));
    return KVGrpc.newBlockingStub(server.channel)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  /** The field numbers are those of OpenTelemetry's {@code trace.proto}. */
  private void decode(UnknownFieldSet request) {
    for (UnknownFieldSet resourceSpans : messages(request, 1)) {
      for (UnknownFieldSet scopeSpans : messages(resourceSpans, 2)) {
        for (UnknownFieldSet span : messages(scopeSpans, 2)) {
          spans.add(
              new ExportedSpan(
                  bytes(resourceSpans, 1).toStringUtf8(),
                  HexFormat.of().formatHex(bytes(span, 1).toByteArray()),
                  HexFormat.of().formatHex(bytes(span, 2).toByteArray()),
                  HexFormat.of().formatHex(bytes(span, 4).toByteArray()),
                  bytes(span, 5).toStringUtf8(),
                  span.getField(7).getFixed64List().get(0),
                  span.getField(8).getFixed64List().get(0)));
        }
      }
    }
  }

  private static ByteString bytes(UnknownFieldSet message, int field) {
    return ByteString.copyFrom(message.getField(field).getLengthDelimitedList());
  }

  private static List<UnknownFieldSet> messages(UnknownFieldSet message, int field) {
    return message.getField(field).getLengthDelimitedList().stream()
        .map(bytes -> assertDoesNotThrow(() -> UnknownFieldSet.parseFrom(bytes)))
        .toList();
  }
}
