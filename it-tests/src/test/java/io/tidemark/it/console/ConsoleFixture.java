package io.tidemark.it.console;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.tools.client.MemberClient;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Locale;

/**
 * Writes realistic sample data for the console tests: configuration keys with history, service
 * registrations with leases, and many pods.
 */
final class ConsoleFixture {
  static final String FLAGS_KEY = "/config/billing/flags.json";

  /** A script that opens a watch as the console does, and keeps it open in any view. */
  static final String WATCH_AS_OTHER_TAB =
      "import('/console/api.js').then(api => {"
          + " api.stream('/v3/watch', {create_request: {key: 'AA=='}}, () => {}).catch(() => {}); })";

  private static final List<String> APPS =
      List.of("api", "auth", "billing", "cart", "catalog", "email", "feed", "images", "search");
  private static final List<String> REGIONS = List.of("ams", "fra", "iad", "nrt");
  private static final int KEYS_PER_TXN = 100;

  private final MemberClient client;

  ConsoleFixture(MemberClient client) {
    this.client = client;
  }

  void populate() {
    putMany("/registry/pods/", 900);
    for (String app : APPS) {
      put("/config/" + app + "/flags.json", "{\"retries\":3,\"timeoutMs\":250,\"canary\":false}");
    }
    put(FLAGS_KEY, "{\"retries\":5,\"timeoutMs\":250,\"canary\":false}");
    put("/config/cart/motd", "Shipping is free this week.\nOrders before noon leave today.\n");
    var deleted = client.delete("/config/email/flags.json").orThrow();
    put(FLAGS_KEY, "{\"retries\":5,\"timeoutMs\":400,\"canary\":true,\"owner\":\"payments\"}");
    put("/config/email/flags.json", "{\"retries\":2,\"timeoutMs\":900,\"canary\":false}");
    put(
        FLAGS_KEY,
        "{\"retries\":5,\"timeoutMs\":380,\"canary\":true,\"owner\":\"payments\","
            + "\"regions\":[\"ams\",\"fra\"],\"budget\":12345678901234567890}");
    put("/config/cart/motd", "Shipping is free until Sunday.\nOrders before noon leave today.\n");
    for (int i = 0; i < APPS.size(); i++) {
      registerService(i);
    }
  }

  private void registerService(int i) {
    long id = 0x7a00 + i;
    var granted =
        LeaseGrpc.newBlockingStub(client.channel())
            .leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(600 + 60L * i).build());
    for (int k = 0; k <= i % 3; k++) {
      var kept =
          client
              .put(
                  request(
                          "/services/" + APPS.get(i) + "/" + REGIONS.get((i + k) % 4),
                          "{\"host\":\"10.8." + i + "." + (10 + k) + "\",\"port\":8080}")
                      .setLease(id)
                      .build())
              .orThrow();
    }
  }

  /** Writes keys under a prefix, spread over one folder per app, in transactions of 100 keys. */
  void putMany(String prefix, int keys) {
    for (int first = 0; first < keys; first += KEYS_PER_TXN) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = first; i < Math.min(keys, first + KEYS_PER_TXN); i++) {
        String app = APPS.get(i % APPS.size());
        String key = String.format(Locale.ROOT, "%s%s/%s-%06x", prefix, app, app, i * 7919);
        String value = "{\"kind\":\"Pod\",\"node\":\"node-" + i % 40 + "\",\"phase\":\"Running\"}";
        txn.addSuccess(RequestOp.newBuilder().setRequestPut(request(key, value)));
      }
      var done = client.txn(txn.build()).orThrow();
    }
  }

  long put(String key, String value) {
    return client.put(request(key, value).build()).orThrow().getHeader().getRevision();
  }

  void putBytes(ByteString key, ByteString value) {
    var unused = client.put(PutRequest.newBuilder().setKey(key).setValue(value).build()).orThrow();
  }

  /** Encodes a key or prefix for the console's address. */
  static String base64(String key) {
    return URLEncoder.encode(
        Base64.getEncoder().encodeToString(key.getBytes(StandardCharsets.UTF_8)),
        StandardCharsets.UTF_8);
  }

  /** Wraps an object of API version v1 as the Kubernetes API server stores it. */
  static ByteString kubernetesValue(String kind, ByteString object) {
    return ByteString.copyFromUtf8("k8s\0")
        .concat(field(1, field(1, "v1"), field(2, kind)))
        .concat(field(2, object))
        .concat(field(3, ""))
        .concat(field(4, ""));
  }

  static ByteString field(int number, String text) {
    return field(number, ByteString.copyFromUtf8(text));
  }

  static ByteString field(int number, ByteString... parts) {
    return encode(
        number, Field.newBuilder().addLengthDelimited(ByteString.copyFrom(List.of(parts))));
  }

  static ByteString field(int number, long varint) {
    return encode(number, Field.newBuilder().addVarint(varint));
  }

  private static ByteString encode(int number, Field.Builder field) {
    return UnknownFieldSet.newBuilder().addField(number, field.build()).build().toByteString();
  }

  private static PutRequest.Builder request(String key, String value) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8(value));
  }
}
