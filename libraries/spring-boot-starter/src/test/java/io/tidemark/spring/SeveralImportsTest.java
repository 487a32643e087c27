package io.tidemark.spring;

import static io.tidemark.spring.StarterTest.bytes;
import static io.tidemark.spring.StarterTest.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTimeout;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.PutOption;
import io.tidemark.spring.TestApplication.Pool;
import io.tidemark.testkit.TidemarkCluster;
import io.tidemark.testkit.TidemarkMember;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.util.FileSystemUtils;

/** All imported prefixes are at one revision, at the start and after each refresh. */
@Timeout(120)
@Tag("slow")
class SeveralImportsTest {
  private static final String IMPORTS = "--spring.config.import=etcd:/a/,etcd:/idle/,etcd:/b/";
  private static final Set<String> BOTH = Set.of("pool.name", "pool.max-size");

  private static ConfigurableApplicationContext run(TidemarkCluster cluster, String arg) {
    String endpoints =
        cluster.clientEndpoints().stream().map(URI::toString).collect(Collectors.joining(","));
    return TestApplication.run(
        "--etcd.endpoints=" + endpoints, "--spring.profiles.active=prod", arg);
  }

  private static Client connect(TidemarkMember member) {
    return Client.builder().endpoints(member.clientEndpoint()).build();
  }

  private static long putBoth(TidemarkMember member, int value) {
    try (Client client = connect(member)) {
      return put(client, "/a/pool/name", "" + value, "/b/pool/max-size", "" + value);
    }
  }

  private static void assertRefreshed(
      ConfigurableApplicationContext context, long revision, int value)
      throws InterruptedException {
    assertEquals(
        new EtcdConfigChangedEvent(BOTH, revision),
        context.getBean(TestApplication.class).nextEvent());
    Pool pool = context.getBean(Pool.class);
    assertEquals(List.of("" + value, value), List.of(pool.name, pool.maxSize));
  }

  /** Sets two counters, renames a map key, moves a property between the prefixes, and compacts. */
  private static void write(Client client, int value) {
    ByteSequence text = bytes("" + value);
    long revision =
        client
            .getKVClient()
            .txn()
            .Then(
                Op.put(bytes("/a/pool/name"), text, PutOption.DEFAULT),
                Op.put(bytes("/b/pool/max-size"), text, PutOption.DEFAULT),
                Op.put(bytes("/a/pool/tokens/t" + value), text, PutOption.DEFAULT),
                Op.delete(bytes("/a/pool/tokens/t" + (value - 1)), DeleteOption.DEFAULT),
                Op.put(bytes(value % 2 == 0 ? "/a/moved" : "/b/moved"), text, PutOption.DEFAULT),
                Op.delete(bytes(value % 2 == 0 ? "/b/moved" : "/a/moved"), DeleteOption.DEFAULT))
            .commit()
            .join()
            .getHeader()
            .getRevision();
    client.getKVClient().compact(revision).join();
  }

  @Test
  void importsOfSeveralDocumentsStartAtOneRevision(@TempDir Path directory) throws IOException {
    Files.writeString(
        directory.resolve("application.properties"),
        "etcd.refresh.enabled=false\nspring.config.import=etcd:/a/\n#---\nspring.config.import=etcd:/a/pool/");
    Files.writeString(
        directory.resolve("application-prod.properties"), "spring.config.import=optional:etcd:/b/");
    try (TidemarkCluster cluster = TidemarkCluster.builder().start();
        Client client = connect(cluster.member(0))) {
      write(client, 1);
      AtomicBoolean done = new AtomicBoolean();
      CompletableFuture<Void> writer =
          CompletableFuture.runAsync(() -> {
            for (int value = 2; !done.get(); value++) {
              write(client, value);
            }
          });
      try (var context = run(cluster, "--spring.config.location=" + directory + "/")) {
        Pool pool = context.getBean(Pool.class);
        assertEquals(pool.name, "" + pool.maxSize);
        assertEquals(pool.name, context.getEnvironment().getProperty("name"));
        assertEquals(Map.of("t" + pool.name, pool.name), pool.tokens);
      } finally {
        done.set(true);
        writer.join();
      }
    }
  }

  @Test
  void neitherEventsNorReadersSeeHalfOfATransaction() throws InterruptedException {
    try (TidemarkCluster cluster = TidemarkCluster.builder().start();
        Client client = connect(cluster.member(0))) {
      write(client, 1);
      try (var context = run(cluster, IMPORTS + ",etcd:/a/pool/")) {
        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<Void> reader =
            CompletableFuture.runAsync(() -> assertNeverDecreases(context.getEnvironment(), done));
        try {
          for (int value = 2; value < 40; value++) {
            write(client, value);
            Set<String> names = new HashSet<>(Set.of("moved", "pool.max-size"));
            for (String name : List.of("name", "tokens.t" + value, "tokens.t" + (value - 1))) {
              names.addAll(List.of(name, "pool." + name));
            }
            assertEquals(names, context.getBean(TestApplication.class).nextEvent().names());
          }
        } finally {
          done.set(true);
          reader.join();
        }
      }
    }
  }

  private static void assertNeverDecreases(Environment environment, AtomicBoolean done) {
    int last = 0;
    while (!done.get()) {
      for (String name : List.of("pool.name", "pool.max-size", "moved", "name")) {
        int value = environment.getRequiredProperty(name, Integer.class);
        assertTrue(value >= last, name + " is " + value + " after another was " + last);
        last = value;
      }
    }
  }

  @Test
  void propertiesFollowARollback(@TempDir Path backup) throws IOException, InterruptedException {
    try (TidemarkCluster cluster = TidemarkCluster.builder().start()) {
      TidemarkMember member = cluster.member(0);
      long restored = putBoth(member, 1);
      cluster.stop();
      FileSystemUtils.copyRecursively(member.dataDirectory(), backup);
      cluster.start();
      try (var context = run(cluster, IMPORTS)) {
        assertRefreshed(context, putBoth(member, 2), 2);
        cluster.stop();
        FileSystemUtils.deleteRecursively(member.dataDirectory());
        FileSystemUtils.copyRecursively(backup, member.dataDirectory());
        cluster.start();
        assertRefreshed(context, restored, 1);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"pause", "isolate", "kill"})
  @Tag("long")
  void aFailedLeaderStopsNeitherRefreshesNorStarts(String fault) throws InterruptedException {
    try (TidemarkCluster cluster = TidemarkCluster.builder().withNodes(3).start();
        var context = run(cluster, IMPORTS)) {
      TidemarkMember failed = cluster.awaitLeader();
      assertRefreshed(context, putBoth(failed, 1), 1);
      switch (fault) {
        case "pause" -> failed.pause();
        case "isolate" -> cluster.isolate(failed);
        default -> failed.kill();
      }
      TidemarkMember leader = cluster.awaitLeaderOtherThan(failed);
      try (Client client = connect(leader)) {
        for (String prefix : List.of("a", "idle", "b")) {
          put(client, "/" + prefix + "/only", prefix);
          assertEquals(
              Set.of("only"),
              assertTimeout(
                      Duration.ofSeconds(15), context.getBean(TestApplication.class)::nextEvent)
                  .names());
        }
      }
      for (int value = 2; value < 6; value++) {
        assertRefreshed(context, putBoth(leader, value), value);
        try (var started = run(cluster, IMPORTS)) {
          assertEquals(value, started.getBean(Pool.class).maxSize);
        }
      }
    }
  }
}
