package io.tidemark.server.http.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.MemberRemoveRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class JsonRequestTranscoderTest {
  private static Message read(String json, Message empty) throws Exception {
    ByteString value =
        Objects.requireNonNull(new JsonValueSplitter(ByteString.copyFromUtf8(json)).next());
    return empty
        .getParserForType()
        .parseFrom(JsonRequestTranscoder.transcode(value, empty.getDescriptorForType()));
  }

  @Test
  void readsEveryFieldOfEveryRequestAsProtobufPrintsIt() throws Exception {
    for (Map<String, GatewayRoute> routes : List.of(GatewayRoutes.ETCD, GatewayRoutes.CONSOLE)) {
      for (GatewayRoute route : routes.values()) {
        for (Message request : withEachField(route.requestPrototype(), 4)) {
          assertEquals(
              request, read(JsonFormat.printer().print(request), route.requestPrototype()));
        }
      }
    }
  }

  private static List<Message> withEachField(Message empty, int depth) {
    List<Message> all = new ArrayList<>(List.of(empty));
    for (FieldDescriptor field : empty.getDescriptorForType().getFields()) {
      List<?> values =
          switch (field.getJavaType()) {
            case MESSAGE ->
                depth == 0
                    ? List.of()
                    : withEachField(empty.toBuilder().newBuilderForField(field).build(), depth - 1);
            case ENUM -> field.getEnumType().getValues();
            case STRING -> List.of("", "a=\"€\n");
            case BYTE_STRING ->
                List.of(ByteString.EMPTY, ByteString.fromHex("00fffe01".repeat(50)));
            case BOOLEAN -> List.of(false, true);
            case INT -> List.of(0, -1, Integer.MAX_VALUE);
            default -> List.of(0L, -1L, Long.MIN_VALUE, Long.MAX_VALUE);
          };
      for (Object value : values) {
        all.add(
            empty.toBuilder()
                .setField(field, field.isRepeated() ? List.of(value, value) : value)
                .build());
      }
    }
    return all;
  }

  @Test
  void longListTakesFewBuffers() throws Exception {
    ByteString json = ByteString.copyFromUtf8("{\"compare\":[" + "{},".repeat(99_999) + "{}]}");
    ByteString message = JsonRequestTranscoder.transcode(json, TxnRequest.getDescriptor());
    assertEquals(ByteString.fromHex("0a00".repeat(100_000)), message);
    assertTrue(message.asReadOnlyByteBufferList().size() < 32);
  }

  @Test
  void base64MayBeUrlSafeUnpaddedOrWrapped() throws Exception {
    for (String key : List.of("AP/+AQ==", "AP_-AQ", "AP/+\\r\\nAQ==\\n")) {
      assertEquals(
          RangeRequest.newBuilder().setKey(ByteString.fromHex("00fffe01")).build(),
          read("{\"key\":\"" + key + "\"}", RangeRequest.getDefaultInstance()));
    }
  }

  @Test
  void onlyLongStringsThatAreNotAsciiAreLimited() throws Exception {
    RangeRequest empty = RangeRequest.getDefaultInstance();
    String text = "x".repeat(300_000);
    assertEquals(
        empty, read("{\"a\":[" + "{},".repeat(100_000) + "\"\\u003d" + text + "\"]}", empty));
    for (String wide : List.of("€", "\\u20ac")) {
      assertEquals(
          "a string above 256 KiB must be ASCII: use gRPC",
          assertThrows(BadRequestException.class, () -> read("{\"" + text + wide + "\":0}", empty))
              .getMessage());
    }
  }

  @Test
  void bothSpellingsAndBothFormsOfNumbersAreRead() throws Exception {
    RangeRequest expected =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("foo"))
            .setRangeEnd(ByteString.copyFromUtf8("fop"))
            .setMinModRevision(9007199254740993L)
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .build();
    for (String json :
        new String[] {
          "{\"key\":\"Zm9v\",\"range_end\":\"Zm9w\",\"min_mod_revision\":\"9007199254740993\","
              + "\"sort_order\":\"DESCEND\"}",
          "{\"key\":\"Zm9v\",\"rangeEnd\":\"Zm9w\",\"minModRevision\":9007199254740993,"
              + "\"sortOrder\":2,\"limit\":null}",
          "{\"key\":\"Zm9v\",\"range_end\":\"Zm9w\",\"min_mod_revision\":9007199254740993,"
              + "\"sort_order\":2,\"unheard\":{\"of\":[1]}}"
        }) {
      assertEquals(expected, read(json, RangeRequest.getDefaultInstance()), json);
    }
  }

  @Test
  void ignoresUnknownFieldsAtAnyDepth() throws Exception {
    TxnRequest expected =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setTarget(Compare.CompareTarget.VERSION)
                    .setKey(ByteString.copyFromUtf8("foo"))
                    .setVersion(1))
            .addSuccess(
                RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("foo"))))
            .build();
    assertEquals(
        expected,
        read(
            "{\"compare\":[{\"target\":\"VERSION\",\"key\":\"Zm9v\",\"version\":\"1\",\"a\":1}],"
                + "\"success\":[{\"request_put\":{\"key\":\"Zm9v\",\"b\":\"c\"}}],\"d\":null}",
            TxnRequest.getDefaultInstance()));
  }

  /** As in etcd 3.7, whose gateway parses with {@code DiscardUnknown}. */
  @Test
  void unknownEnumNamesAreIgnored() throws Exception {
    assertEquals(
        RangeRequest.getDefaultInstance(),
        read("{\"sort_order\":\"NOPE\"}", RangeRequest.getDefaultInstance()));
    assertEquals(
        RangeRequest.getDefaultInstance(),
        read("{\"sort_order\":\"NOPE\",\"a\":1}", RangeRequest.getDefaultInstance()));
  }

  private static void assertInvalid(String field, String json, Message empty) {
    BadRequestException rejection =
        assertThrows(BadRequestException.class, () -> read(json, empty));
    assertEquals("invalid value for field " + field, rejection.getMessage());
  }

  /** Covers invalid escapes, truncated input and excessive nesting. */
  @Test
  void malformedJsonIsBadRequest() {
    TxnRequest txn = TxnRequest.getDefaultInstance();
    String nested = "{\"success\":[{\"requestTxn\":";
    for (String json :
        new String[] {
          "{\"\\uID\":1}",
          "{\"\\q\":1}",
          "{\"compare\":[",
          "[".repeat(200_000),
          nested.repeat(20_000),
          nested.repeat(20_000) + "{}" + "}]}".repeat(20_000)
        }) {
      assertThrows(BadRequestException.class, () -> read(json, txn));
    }
  }

  /** Parsing such numbers would take from seconds to days. */
  @Test
  @Timeout(20)
  void rejectsOverlongNumbersWithoutParsing() throws Exception {
    String digits = "1".repeat(200_000);
    RangeRequest range = RangeRequest.getDefaultInstance();
    assertInvalid("limit", "{\"key\":\"YQ==\",\"limit\":\"" + digits + "\"}", range);
    assertThrows(BadRequestException.class, () -> read("{\"limit\":" + digits + "}", range));
    assertInvalid("limit", "{\"limit\":[\"" + digits + "\"]}", range);
    assertEquals(range, read("{\"sortOrder\":\"" + digits + "\",\"x\":[{}]}", range));
    assertInvalid(
        "lease",
        "{\"success\":[{\"request_put\":{\"lease\":\"" + digits + "\"}}]}",
        TxnRequest.getDefaultInstance());
    for (String exponent : new String[] {"1e999999999", "1E-999999999"}) {
      assertInvalid(
          "ID", "{\"ID\":\"" + exponent + "\"}", MemberRemoveRequest.getDefaultInstance());
    }
    assertEquals(
        RangeRequest.newBuilder().setLimit(100).build(),
        read("{\"limit\":\"1.0e+2\",\"unheard\":\"" + digits + "\"}", range));
    assertEquals(
        150_000, ((RangeRequest) read("{\"key\":\"" + digits + "\"}", range)).getKey().size());
  }

  @Test
  void rejectsJsonThatIsNotAValidMessage() {
    for (String json :
        new String[] {"{", "[]", "7", "{\"key\":5.5}", "{\"key\":\"%\"}", "{\"limit\":\"x\"}"}) {
      assertThrows(
          BadRequestException.class, () -> read(json, RangeRequest.getDefaultInstance()), json);
    }
  }
}
