package io.tidemark.server.http.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.MemberRemoveRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.api.etcdserverpb.TxnRequest;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class JsonMessageCodecTest {
  private static String written(Message message) {
    return JsonResponsePrinterTest.print("", message, "");
  }

  private static <M extends Message> Message read(String json, M empty) throws Exception {
    return JsonMessageCodec.decode(json, empty);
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
  void requestWithTooManyValuesIsRejectedBeforeItIsParsed() {
    for (String values : List.of("{},", "0,", "0;", "[", "{a:")) {
      String json = "{\"unknown\":[" + values.repeat(100_000);
      assertEquals(
          "request has more than 65536 JSON values: split it, or use gRPC",
          assertThrows(
                  BadRequestException.class, () -> read(json, RangeRequest.getDefaultInstance()))
              .getMessage());
    }
  }

  @Test
  void writesPrefixAndSuffix() {
    assertEquals(
        "{\"result\":{\"ID\":\"7\"}}\n",
        JsonResponsePrinterTest.print(
            "{\"result\":", LeaseGrantRequest.newBuilder().setID(7).build(), "}\n"));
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
        assertThrows(BadRequestException.class, () -> JsonMessageCodec.decode(json, empty));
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
      assertThrows(BadRequestException.class, () -> JsonMessageCodec.decode(json, txn));
    }
  }

  /** Parsing such numbers would take from seconds to days. */
  @Test
  @Timeout(20)
  void rejectsOverlongNumbersWithoutParsing() throws Exception {
    String digits = "1".repeat(200_000);
    RangeRequest range = RangeRequest.getDefaultInstance();
    assertInvalid("limit", "{\"key\":\"YQ==\",\"limit\":\"" + digits + "\"}", range);
    assertInvalid("limit", "{\"limit\":" + digits + "}", range);
    assertInvalid("limit", "{\"limit\":[\"" + digits + "\"]}", range);
    assertInvalid("sort_order", "{\"sortOrder\":\"" + digits + "\",\"x\":[{}]}", range);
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
