package io.tidemark.raftcore.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.MethodDescriptor;
import java.io.InputStream;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.junit.jupiter.api.Test;

class RaftMarshallerTest {
  private static final UnknownFieldSet UNKNOWN =
      UnknownFieldSet.newBuilder().mergeVarintField(1000, 1).build();

  @Test
  void everyMethodDiscardsUnknownFieldsAtEveryDepth() {
    for (MethodDescriptor<?, ?> generated :
        RaftServerProtocolServiceGrpc.getServiceDescriptor().getMethods()) {
      MethodDescriptor<?, ?> method = RaftMarshaller.applyTo(generated);
      for (MethodDescriptor.Marshaller<?> marshaller :
          List.of(method.getRequestMarshaller(), method.getResponseMarshaller())) {
        Message empty = (Message) marshaller.parse(InputStream.nullInputStream());
        assertEquals(
            populate(empty.toBuilder(), UnknownFieldSet.getDefaultInstance()),
            marshaller.parse(populate(empty.toBuilder(), UNKNOWN).toByteString().newInput()));
      }
    }
  }

  @Test
  void keepsTheLeaderHistoryAndSharesNoBytesWithTheNextRequest() {
    var method = RaftMarshaller.applyTo(RaftServerProtocolServiceGrpc.getAppendEntriesMethod());
    List<String> texts = List.of("the first", "shorter", "longer than the first");
    assertEquals(
        texts.stream().map(text -> request(text, UnknownFieldSet.getDefaultInstance())).toList(),
        texts.stream()
            .map(text -> method.parseRequest(method.streamRequest(request(text, UNKNOWN))))
            .toList());
  }

  private static AppendEntriesRequestProto request(String text, UnknownFieldSet unknown) {
    ByteString bytes = ByteString.copyFromUtf8(text);
    RaftRpcRequestProto header =
        RaftRpcRequestProto.newBuilder().setRequestorId(bytes).setUnknownFields(unknown).build();
    return AppendEntriesRequestProto.newBuilder()
        .setServerRequest(RaftRpcHeaders.withLeaderHistory(header, bytes))
        .setLeaderTerm(7)
        .build();
  }

  private static Message populate(Message.Builder message, UnknownFieldSet unknown) {
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (field.getType() == FieldDescriptor.Type.MESSAGE && !field.isMapField()) {
        Message nested = populate(message.newBuilderForField(field), unknown);
        message.setField(field, field.isRepeated() ? List.of(nested) : nested);
      }
    }
    return message.setUnknownFields(unknown).build();
  }
}
