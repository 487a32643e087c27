package io.tidemark.examples.greeter;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.tidemark.testkit.TidemarkCluster;
import io.tidemark.testkit.TidemarkMember;
import io.tidemark.testkit.spring.AutoConfigureTidemark;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.web.reactive.function.client.WebClient;

@SpringBootTest(webEnvironment = WebEnvironment.RANDOM_PORT)
@AutoConfigureTidemark(nodes = 3, keys = "/config/greeter/greeting/text=hello")
class GreeterApplicationTest {
  @Autowired Client client;
  @Autowired TidemarkCluster cluster;
  @LocalServerPort int port;

  @Test
  void greetingFollowsTheStoreAfterTheLeaderDies() {
    assertEquals("hello", get("/greeting"));

    TidemarkMember leader = cluster.awaitLeader();
    leader.kill();
    cluster.awaitLeaderOtherThan(leader);
    ByteSequence key = ByteSequence.from("/config/greeter/greeting/text", UTF_8);
    client.getKVClient().put(key, ByteSequence.from("goodbye", UTF_8)).join();

    await()
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(() -> assertEquals("goodbye", get("/greeting")));
  }

  @Test
  void healthIncludesTheCluster() {
    assertEquals("{\"status\":\"UP\"}", get("/actuator/health/etcd"));
  }

  private String get(String path) {
    return WebClient.create("http://127.0.0.1:" + port)
        .get()
        .uri(path)
        .retrieve()
        .bodyToMono(String.class)
        .block();
  }
}
