package io.tidemark.server.http.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.tidemark.api.etcdserverpb.AuthRoleListResponse;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.StatusResponse;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class JsonResponsePrinterTest {
  private final long seed = System.nanoTime();
  private final Random random = new Random(seed);

  /** Prints a message from parts of one byte. */
  static String print(String prefix, Message message, String suffix) {
    var printer = new JsonResponsePrinter(prefix, message.getDescriptorForType(), suffix);
    ByteString bytes = message.toByteString();
    ByteString json = ByteString.EMPTY;
    for (int i = 0; i < bytes.size(); i++) {
      json = json.concat(printer.print(List.of(bytes.substring(i, i + 1)), false));
    }
    json = json.concat(printer.print(List.of(), true));
    var whole = new JsonResponsePrinter(prefix, message.getDescriptorForType(), suffix);
    assertEquals(whole.print(List.of(bytes), true), json);
    return json.toStringUtf8();
  }

  private static String written(Message message) {
    return print("", message, "");
  }

  @Test
  void numbersOf64BitsAreTextBytesAreBase64AndZeroesAreLeftOut() {
    assertEquals("{}", written(StatusResponse.getDefaultInstance()));
    assertEquals(
        "{\"header\":{\"cluster_id\":\"18446744073709551615\",\"raft_term\":\"2\"},"
            + "\"dbSize\":\"-1\",\"isLearner\":true}",
        written(
            StatusResponse.newBuilder()
                .setHeader(ResponseHeader.newBuilder().setClusterId(-1).setRaftTerm(2))
                .setDbSize(-1)
                .setIsLearner(true)
                .build()));
    assertEquals(
        "{\"key\":\"AP/+\",\"sort_order\":\"DESCEND\"}",
        written(
            RangeRequest.newBuilder()
                .setKey(ByteString.copyFrom(new byte[] {0, -1, -2}))
                .setSortOrder(RangeRequest.SortOrder.DESCEND)
                .build()));
  }

  @Test
  void writesPrefixAndSuffix() {
    assertEquals(
        "{\"result\":{\"ID\":\"7\"}}\n",
        print("{\"result\":", LeaseGrantRequest.newBuilder().setID(7).build(), "}\n"));
  }

  @Test
  void everyResponseTypeIsPrintedAsByProtobuf() throws Exception {
    var reference =
        JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();
    for (Map<String, GatewayRoute> routes : List.of(GatewayRoutes.ETCD, GatewayRoutes.CONSOLE)) {
      for (GatewayRoute route : routes.values()) {
        for (int i = 0; i < 30; i++) {
          Message message = fill(route.responsePrototype().newBuilderForType(), 7);
          assertEquals(reference.print(message), print("", message, ""), "seed " + seed);
        }
      }
    }
  }

  private Message fill(Message.Builder message, int depth) {
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      for (int i = depth == 0 ? 0 : random.nextInt(3); i > 0; i--) {
        Object value =
            switch (field.getJavaType()) {
              case MESSAGE -> fill(message.newBuilderForField(field), depth - 1);
              case INT -> anyOf(0, -1, random.nextInt());
              case LONG -> anyOf(0L, -1L, random.nextLong());
              case FLOAT -> random.nextFloat();
              case DOUBLE -> anyOf(0.0, Double.NaN, Double.NEGATIVE_INFINITY, random.nextDouble());
              case BOOLEAN -> random.nextBoolean();
              case STRING -> text();
              case BYTE_STRING -> ByteString.copyFromUtf8(text());
              case ENUM ->
                  field.getEnumType().findValueByNumberCreatingIfUnknown(random.nextInt(5));
            };
        if (field.isRepeated()) {
          message.addRepeatedField(field, value);
        } else {
          message.setField(field, value);
        }
      }
    }
    return message.build();
  }

  private Object anyOf(Object... values) {
    return values[random.nextInt(values.length)];
  }

  private String text() {
    return "a\"\\\b\f\n\r\t\0\37/é€😀".repeat(random.nextInt(3) * random.nextInt(30));
  }

  @Test
  void longStringIsSplitAndHtmlIsNotEscaped() {
    assertEquals(
        "{\"roles\":[\"<a='&'>" + "\\u0001".repeat(10_000) + "\"]}",
        print(
            "",
            AuthRoleListResponse.newBuilder().addRoles("<a='&'>" + "\1".repeat(10_000)).build(),
            ""));
  }

  @Test
  void listContinuesAcrossPartsAndUnknownFieldsAndZeroesAreOmitted() {
    var printer = new JsonResponsePrinter("", RangeResponse.getDescriptor(), "");
    StringBuilder json = new StringBuilder();
    List<String> parts = List.of("12030a0161", "", "7801", "7a02", "ffff", "1200", "18002002");
    for (int i = 0; i < parts.size(); i++) {
      List<ByteString> part = List.of(ByteString.fromHex(parts.get(i)));
      json.append(printer.print(part, i == parts.size() - 1).toStringUtf8());
    }
    assertEquals("{\"kvs\":[{\"key\":\"YQ==\"},{}],\"count\":\"2\"}", json.toString());
  }
}
