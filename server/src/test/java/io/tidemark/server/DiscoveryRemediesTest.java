package io.tidemark.server;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfigReader;
import io.tidemark.server.discovery.Discovery;
import io.tidemark.server.testing.SingleMemberCluster;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Follows the remedies for a member that does not fit the registrations of v3 discovery. */
@Timeout(60)
@Tag("slow")
final class DiscoveryRemediesTest {
  private static SingleMemberCluster service;

  private String token = UUID.randomUUID().toString();

  @BeforeAll
  static void startService(@TempDir Path directory) throws Exception {
    service = SingleMemberCluster.start(directory);
  }

  @AfterAll
  static void stopService() {
    service.close();
  }

  @ParameterizedTest
  @CsvSource({
    "a, http://b:1, its own --name",
    "b, http://a:1, its own --initial-advertise-peer-urls",
    "b, https://b:1, for all members or for none",
    "b=, http://b:1, a --name without"
  })
  void aMemberRegistersWithCorrectedFlags(String name, String url, String remedy)
      throws IOException {
    put("_config/size", "2");
    put("members/1", "a=http://a:1");
    assertRejected(name, url, remedy);
    assertEquals(Set.of("a", "b"), join("b", "http://b:1"));
  }

  @ParameterizedTest
  @CsvSource({"b=http://old:1", "old=http://b:1", "b=nowhere"})
  void aMemberRegistersOnceTheStaleKeyIsDeleted(String stale) throws IOException {
    put("_config/size", "2");
    put("members/1", stale);
    assertRejected("b", "http://b:1", "delete the key " + key("members/1").toStringUtf8());
    var unused =
        KVGrpc.newBlockingStub(service.channel)
            .deleteRange(DeleteRangeRequest.newBuilder().setKey(key("members/1")).build());
    put("members/2", "a=http://a:1");
    assertEquals(Set.of("a", "b"), join("b", "http://b:1"));
  }

  @Test
  void aNewTokenStartsAnotherCluster() throws IOException {
    put("_config/size", "1");
    put("members/1", "a=http://a:1");
    assertRejected("b", "http://b:1", "use a new --discovery-token");
    token += "-new";
    assertRejected("b", "http://b:1", "put the number of members in");
    put("_config/size", "1");
    assertEquals(Set.of("b"), join("b", "http://b:1"));
  }

  private void assertRejected(String name, String url, String remedy) {
    IOException error = assertThrows(IOException.class, () -> join(name, url));
    assertTrue(String.valueOf(error.getMessage()).contains(remedy), error::toString);
  }

  private Set<String> join(String name, String url) throws IOException {
    String[] flags = {
      "--discovery-token=" + token,
      "--discovery-endpoints=127.0.0.1:" + service.member.clientPorts().get(0),
      "--discovery-request-timeout=1m"
    };
    ConfigResult.Valid valid = (ConfigResult.Valid) MemberConfigReader.read(flags, Map.of());
    return Discovery.join(
            requireNonNull(valid.config().discovery()), name, List.of(URI.create(url)))
        .keySet();
  }

  private ByteString key(String suffix) {
    return ByteString.copyFromUtf8("/_etcd/registry/" + token + "/" + suffix);
  }

  private void put(String suffix, String value) {
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(key(suffix))
            .setValue(ByteString.copyFromUtf8(value))
            .build();
    var unused = KVGrpc.newBlockingStub(service.channel).put(put);
  }
}
