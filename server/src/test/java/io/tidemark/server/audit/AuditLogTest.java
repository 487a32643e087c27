package io.tidemark.server.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Streams;
import com.google.common.hash.Hashing;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.grpc.stub.MetadataUtils;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.MemberAddRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.api.v3lockpb.LockResponse;
import io.tidemark.server.testing.EmptyRpcs;
import io.tidemark.server.testing.SingleMemberCluster;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the audit log of a running member. */
@Timeout(60)
@Tag("slow")
final class AuditLogTest {
  private static final String SECRET = "s3cr3t";

  /** The text fields that are not secret. The test puts the secret in every other one. */
  private static final Set<String> PUBLIC_FIELDS =
      Set.of("key", "range_end", "name", "user", "role", "prefix", "version");

  @SuppressWarnings("NullAway.Init")
  @TempDir
  Path directory;

  private SingleMemberCluster start(String... flags) throws Exception {
    List<String> all = new ArrayList<>(List.of(flags));
    all.addAll(List.of("--audit-log-path=" + directory.resolve("audit.log"), "--bcrypt-cost=4"));
    return SingleMemberCluster.start(directory.resolve("data"), all.toArray(String[]::new));
  }

  /**
   * Returns the log with single quotes, and without times and addresses, whose format it checks.
   */
  private String log() throws IOException {
    return Files.readString(directory.resolve("audit.log"))
        .replaceAll(
            "\"time\":\"\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{6}Z\",(.*)\"address\":\"127.0.0.1:\\d+\",",
            "$1")
        .replace('"', '\'');
  }

  private static MethodDescriptor<?, ?> method(String name) {
    return EmptyRpcs.methods()
        .filter(method -> method.getFullMethodName().endsWith("." + name))
        .findFirst()
        .orElseThrow();
  }

  private static Descriptor requestType(MethodDescriptor<?, ?> method) {
    return ((ProtoMethodDescriptorSupplier) Objects.requireNonNull(method.getSchemaDescriptor()))
        .getMethodDescriptor()
        .getInputType();
  }

  /** Calls a method with a request in protobuf's text format, and waits for the first response. */
  private static void call(Channel channel, String name, String request) throws Exception {
    DynamicMessage.Builder message = DynamicMessage.newBuilder(requestType(method(name)));
    TextFormat.merge(request, message);
    var unused = EmptyRpcs.call(channel, method(name), message.build().toByteArray(), 20).get();
  }

  private static Channel withToken(Channel channel, String token) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static String login(Channel channel, String user, String password) {
    return AuthGrpc.newBlockingStub(channel)
        .authenticate(AuthenticateRequest.newBuilder().setName(user).setPassword(password).build())
        .getToken();
  }

  private static int post(SingleMemberCluster server, String path, String token, String json)
      throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + server.member.clientPorts().get(0) + path);
    HttpRequest request =
        HttpRequest.newBuilder(uri)
            .header("Authorization", token)
            .POST(HttpRequest.BodyPublishers.ofString(json))
            .build();
    return HttpClient.newHttpClient()
        .send(request, HttpResponse.BodyHandlers.discarding())
        .statusCode();
  }

  @Test
  void recordsChangesAndDenials() throws Exception {
    long learner;
    try (SingleMemberCluster server = start()) {
      Channel anonymous = server.channel;
      call(anonymous, "KV/Put", "key: 'a\\n\"\\377%' value: 'v'");
      server.enableAuth();
      Channel root = server.asRoot("r");
      call(root, "Auth/UserAdd", "name: 'bob' password: 'b'");
      call(root, "Auth/RoleAdd", "name: 'app'");
      call(
          root,
          "Auth/RoleGrantPermission",
          "name: 'app' perm {permType: READWRITE key: 'a' range_end: 'b'}");
      call(root, "Auth/UserGrantRole", "user: 'bob' role: 'app'");
      call(root, "Auth/UserDelete", "name: 'eve'");
      call(anonymous, "Auth/Authenticate", "name: 'bob' password: 'wrong'");
      call(anonymous, "Auth/Authenticate", "name: 'mistyped-password' password: 'b'");
      String token = login(anonymous, "bob", "b");
      Channel bob = withToken(anonymous, token);

      // Reads are recorded only if they are denied.
      call(bob, "KV/Range", "key: 'a'");
      call(bob, "KV/Range", "key: 'a' revision: 99");
      call(bob, "KV/Txn", "success {request_range {key: 'a'}}");
      call(bob, "Watch/Watch", "create_request {key: 'a'}");
      call(bob, "KV/Range", "key: 'x'");
      call(bob, "Watch/Watch", "create_request {key: 'x' range_end: 'y'}");
      call(anonymous, "KV/Range", "key: 'a'");
      call(withToken(anonymous, "forged"), "KV/Put", "key: 'a'");

      call(
          bob,
          "KV/Txn",
          "compare {key: 'a' target: VALUE value: 'v'} success {request_delete_range {key: 'a'}} failure {request_txn {success {request_put {key: 'a'}}}}");
      call(bob, "KV/Txn", "success {request_put {key: 'a'}}");
      assertEquals(200, post(server, "/v3/kv/put", token, "{\"key\":\"YQ==\"}"));
      assertEquals(403, post(server, "/v3/kv/range", token, "{\"key\":\"eA==\"}"));
      call(bob, "KV/DeleteRange", "key: 'a' range_end: 'b' prev_kv: true");
      call(root, "KV/Compact", "revision: 3");
      call(root, "Lease/LeaseGrant", "TTL: 600 ID: 255");
      call(root, "Lock/Lock", "name: 'x' lease: 255");
      call(bob, "Lock/Lock", "name: 'y' lease: 255");
      call(bob, "Lease/LeaseKeepAlive", "ID: 255");
      call(root, "Lease/LeaseRevoke", "ID: 255");
      call(root, "Maintenance/Snapshot", "");
      learner =
          ClusterGrpc.newBlockingStub(root)
              .memberAdd(
                  MemberAddRequest.newBuilder()
                      .addPeerURLs("http://127.0.0.1:1")
                      .setIsLearner(true)
                      .build())
              .getMember()
              .getID();
      // This revokes the token of the call itself.
      call(root, "Auth/UserChangePassword", "name: 'root' password: 'new'");
    }
    assertEquals(expected("changes.txt").replace("LEARNER", Long.toHexString(learner)), log());
    assertEquals(
        "rw-------",
        PosixFilePermissions.toString(
            Files.getPosixFilePermissions(directory.resolve("audit.log"))));
  }

  private static String expected(String resource) throws IOException {
    try (InputStream in =
        Objects.requireNonNull(AuditLogTest.class.getResourceAsStream(resource))) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void cancelledCallHasUnknownResult() throws Exception {
    try (SingleMemberCluster server = start()) {
      call(server.channel, "Lease/LeaseGrant", "TTL: 600 ID: 1");
      call(server.channel, "Lease/LeaseGrant", "TTL: 600 ID: 2");
      call(server.channel, "Lock/Lock", "name: 'x' lease: 1");
      LockRequest second =
          LockRequest.newBuilder().setName(ByteString.copyFromUtf8("x")).setLease(2).build();
      ListenableFuture<LockResponse> waiting = LockGrpc.newFutureStub(server.channel).lock(second);
      RangeRequest key = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("x/2")).build();
      while (KVGrpc.newBlockingStub(server.channel).range(key).getCount() == 0) {
        assertFalse(waiting.isDone());
      }
      assertTrue(waiting.cancel(true));
      while (KVGrpc.newBlockingStub(server.channel).range(key).getCount() == 1) {
        Thread.onSpinWait();
      }
    }
    assertEquals(
        List.of(
            "{'operation':'Lock/Lock','keys':[{'key':'x'}],'request':{'lease':'2'},'result':'unknown','error':'CANCELLED'}"),
        log().lines().skip(3).toList());
  }

  @Test
  void recordsEveryRpcWithoutSecrets() throws Exception {
    String token;
    try (SingleMemberCluster server = start("--audit-log-level=all")) {
      server.enableAuth();
      token = login(server.channel, "root", "r");
      // The secret is also in responses.
      call(withToken(server.channel, token), "KV/Put", "key: 'public' value: '" + SECRET + "'");
      for (String credential : List.of(SECRET, token)) {
        for (MethodDescriptor<?, ?> method : EmptyRpcs.methods().toList()) {
          if (method.equals(ElectionGrpc.getCampaignMethod())) {
            // The campaign would wait for the lock of the same name.
            call(
                withToken(server.channel, token),
                "KV/DeleteRange",
                "key: 'public/' range_end: 'public0'");
          }
          byte[] request = fill(requestType(method), 0, 0).toByteArray();
          var unused =
              EmptyRpcs.call(withToken(server.channel, credential), method, request, 20).get();
        }
      }
    }
    String log = log();
    String base64 = Base64.getEncoder().encodeToString(SECRET.getBytes(StandardCharsets.UTF_8));
    for (String secret : List.of(SECRET, base64, token, "$2a$")) {
      assertFalse(log.contains(secret), log);
    }
    assertEquals(
        List.of(),
        EmptyRpcs.methods()
            .map(MethodDescriptor::getFullMethodName)
            .filter(name ->
                !log.contains("'operation':'" + name.substring(name.lastIndexOf('.') + 1) + "'"))
            .toList());
    assertTrue(
        log.contains(
            "{'user':'root','operation':'Watch/Watch','keys':[{'key':'public'}],'result':'ok'}\n"),
        log);
    assertTrue(
        log.contains(
            "{'user':'root','operation':'KV/Range','keys':[{'key':'public'}],'result':'ok'}\n"),
        log);
  }

  /**
   * Returns a message with all its text fields and nested messages set.
   *
   * @param choice selects the field of a oneof
   */
  private static Message fill(Descriptor type, int choice, int depth) {
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    for (FieldDescriptor field : type.getFields()) {
      OneofDescriptor oneof = field.getRealContainingOneof();
      if (field.getName().equals("range_end")
          || (oneof != null && !field.equals(oneof.getField(choice % oneof.getFieldCount())))) {
        continue;
      }
      String text = PUBLIC_FIELDS.contains(field.getName()) ? "public" : SECRET;
      if (field.getType() == FieldDescriptor.Type.MESSAGE && !field.isRepeated()) {
        message.setField(field, fill(field.getMessageType(), 0, depth + 1));
      } else if (field.getType() == FieldDescriptor.Type.MESSAGE) {
        for (int i = 0; i < 5 && depth < 3; i++) {
          message.addRepeatedField(field, fill(field.getMessageType(), i, depth + 1));
        }
      } else if (field.getName().equals("peerURLs")) {
        message.addRepeatedField(field, "http://user:" + SECRET + "@127.0.0.1:1");
      } else if (field.getName().equals("isLearner") || field.getName().equals("prev_kv")) {
        message.setField(field, true);
      } else if (field.getType() == FieldDescriptor.Type.STRING) {
        message.setField(field, text);
      } else if (field.getType() == FieldDescriptor.Type.BYTES && field.isRepeated()) {
        message.addRepeatedField(field, ByteString.copyFromUtf8(text));
      } else if (field.getType() == FieldDescriptor.Type.BYTES) {
        message.setField(field, ByteString.copyFromUtf8(text));
      }
    }
    return message.build();
  }

  private static File tls(String name) throws Exception {
    return Path.of(Objects.requireNonNull(AuditLogTest.class.getResource("/tls/" + name)).toURI())
        .toFile();
  }

  @Test
  void recordsTheCertificate() throws Exception {
    try (SingleMemberCluster server =
        start(
            "--listen-client-urls=https://127.0.0.1:0",
            "--advertise-client-urls=https://127.0.0.1:2379",
            "--cert-file=" + tls("rsa.crt"),
            "--key-file=" + tls("rsa-pkcs8.key"),
            "--trusted-ca-file=" + tls("ca.crt"),
            "--client-cert-auth")) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", server.member.clientPorts().get(0))
              .overrideAuthority("localhost")
              .sslContext(
                  GrpcSslContexts.forClient()
                      .trustManager(tls("ca.crt"))
                      .keyManager(tls("client.crt"), tls("client.key"))
                      .build())
              .build();
      try {
        call(channel, "Auth/UserAdd", "name: 'root' password: 'r'");
        call(channel, "Auth/UserGrantRole", "user: 'root' role: 'root'");
        call(channel, "Auth/AuthEnable", "");
        call(channel, "Auth/UserList", "");
      } finally {
        channel.shutdownNow();
      }
    }
    assertEquals(
        List.of(
            "{'certificate':'client','operation':'Auth/AuthEnable','result':'ok','revision':1}",
            "{'user':'client','certificate':'client','operation':'Auth/UserList','result':'denied','error':'etcdserver: permission denied'}"),
        log().lines().skip(2).toList());
  }

  @Test
  void unwritablePathFailsTheStart() {
    Path file = directory.resolve("missing/audit.log");
    IOException failure =
        assertThrows(
            IOException.class,
            () -> SingleMemberCluster.start(directory.resolve("data"), "--audit-log-path=" + file));
    assertEquals(
        "cannot open --audit-log-path (java.nio.file.NoSuchFileException: "
            + file
            + "); give a file in an existing, writable directory",
        failure.getMessage());
  }

  @Test
  void lineSizeIsBounded() {
    ByteString key = ByteString.copyFrom(new byte[2000]);
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < 100; i++) {
      txn.addCompare(Compare.newBuilder().setKey(key).setRangeEnd(key));
    }
    txn.addFailure(RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(key)));
    List<JsonObject> lines = lines(txn, false);
    assertEquals(1, lines.size());
    JsonObject parsed = lines.get(0);
    assertEquals(
        "{\"op\":\"put\",\"branch\":\"failure\",\"key\":\""
            + "%00".repeat(512)
            + "%...\",\"key_sha256\":\""
            + sha256(key)
            + "\"}",
        parsed.getAsJsonArray("keys").get(0).toString());
    assertEquals(11, parsed.getAsJsonArray("keys").size());
    assertEquals(90, parsed.get("omitted_keys").getAsInt());
  }

  private static List<JsonObject> lines(TxnRequest.Builder txn, boolean unknown) {
    return TxnKeys.parts(txn.build(), null, unknown).stream()
        .map(part -> parse(new String(AuditLine.of(part), StandardCharsets.UTF_8)))
        .toList();
  }

  private static JsonObject parse(String line) {
    assertTrue(line.length() < 64 << 10, "the line is too long");
    return JsonParser.parseString(line).getAsJsonObject();
  }

  private static List<JsonObject> keys(List<JsonObject> lines) {
    return lines.stream()
        .flatMap(line -> Streams.stream(line.getAsJsonArray("keys")))
        .map(JsonElement::getAsJsonObject)
        .toList();
  }

  private static String sha256(ByteString key) {
    return Hashing.sha256().hashBytes(key.toByteArray()).toString();
  }

  /**
   * Returns a key that takes the most space, and differs from others only where it is truncated.
   */
  private static ByteString longKey(int number) {
    return ByteString.copyFromUtf8("\1".repeat(512) + number);
  }

  private static RequestOp put(ByteString key) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(key).setPrevKv(true))
        .build();
  }

  private static RequestOp delete(ByteString key) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key).setPrevKv(true))
        .build();
  }

  @Test
  void listsEveryChangeBeforeAnyDecoy() throws Exception {
    TxnRequest.Builder inner = TxnRequest.newBuilder();
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    List<String> changes = new ArrayList<>();
    for (int i = 0; i < 25; i++) {
      txn.addCompareBuilder().setKey(longKey(i));
      txn.addFailure(put(longKey(100 + i)));
      txn.addSuccess(delete(longKey(200 + i)));
      txn.addSuccessBuilder().getRequestRangeBuilder().setKey(longKey(1000));
      inner.addCompareBuilder().setKey(longKey(i)).setVersion(1);
      inner.addSuccess(put(longKey(300 + i)));
      inner.addFailure(put(longKey(400 + i))).addFailure(put(longKey(500 + i)));
      changes.addAll(List.of(sha256(longKey(400 + i)), sha256(longKey(500 + i))));
    }
    txn.addSuccessBuilder().setRequestTxn(TxnRequest.getDefaultInstance());
    txn.addSuccessBuilder().setRequestTxn(inner);
    txn.addSuccess(delete(longKey(1000))).addSuccess(delete(longKey(1000)));
    changes.add(sha256(longKey(1000)));
    try (SingleMemberCluster server = start()) {
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(server.channel);
      assertEquals(2, kv.put(put(longKey(1000)).getRequestPut()).getHeader().getRevision());
      assertTrue(kv.txn(txn.build()).getSucceeded());
    }
    List<JsonObject> lines =
        Files.readAllLines(directory.resolve("audit.log")).stream()
            .skip(1)
            .map(AuditLogTest::parse)
            .toList();
    List<JsonObject> keys = keys(lines);
    assertEquals(
        changes, keys.stream().limit(51).map(key -> key.get("key_sha256").getAsString()).toList());
    assertEquals(keys.subList(0, 51), keys.stream().filter(key -> key.has("changed")).toList());
    assertEquals(3, lines.size());
    for (int i = 0; i < 3; i++) {
      JsonObject line = lines.get(i);
      assertEquals(
          List.of(i + 1, 3, 3, 8 * 25 + 2 - keys.size()),
          Stream.of("part", "parts", "revision", "omitted_keys")
              .map(name -> line.get(name).getAsInt())
              .toList());
      assertFalse(line.has("omitted_changes"));
    }
  }

  @Test
  void everyWriteOfAnUnknownOutcomeIsListedOrCounted() {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < 128; i++) {
      txn.addSuccess(put(longKey(i))).addFailure(delete(longKey(i)));
    }
    assertEquals(256, keys(lines(txn, true)).size());
    assertFalse(keys(lines(txn, true)).stream().anyMatch(key -> key.has("changed")));

    for (int i = 256; i < 2000; i++) {
      txn.addSuccess(put(longKey(i)));
    }
    List<JsonObject> lines = lines(txn, true);
    assertEquals(64, lines.size());
    assertEquals(2000 - keys(lines).size(), lines.get(0).get("omitted_changes").getAsInt());
  }
}
