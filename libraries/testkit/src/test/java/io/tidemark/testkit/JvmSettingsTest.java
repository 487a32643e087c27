package io.tidemark.testkit;

import static io.tidemark.testkit.StringKvClient.read;
import static io.tidemark.testkit.StringKvClient.write;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A cluster works whatever the JVM's address preference, locale, proxies and temporary directory.
 */
@Timeout(120)
@Tag("slow")
class JvmSettingsTest {
  private static final List<String> OPTIONS =
      List.of(
          "-Djava.net.preferIPv6Addresses=true",
          "-Duser.language=tr",
          "-Duser.language.format=ar",
          "-Duser.country.format=EG",
          "-Dfile.encoding=ISO-8859-1",
          "-Dhttps.proxyHost=127.0.0.1",
          "-Dhttps.proxyPort=1",
          "-Dhttp.nonProxyHosts=example.com");

  @Test
  void aClusterServesClients(@TempDir Path directory) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(OPTIONS);
    command.add("-Djava.io.tmpdir=" + Files.createDirectory(directory.resolve("a b,c=%")));
    command.addAll(
        List.of(
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            getClass().getName()));
    Path log = directory.resolve("log");
    Process jvm =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertEquals(0, jvm.waitFor(), Files.readString(log, StandardCharsets.ISO_8859_1));
    } finally {
      jvm.destroyForcibly();
    }
  }

  public static void main(String[] args) throws Exception {
    try (TidemarkCluster cluster = TidemarkCluster.builder().start()) {
      write(cluster.addMember(), "k", "1");
      cluster.restart();
      assertEquals(List.of("1"), read(cluster.member(0), "k"));
      assertEquals(1, MemberHttpClient.metric(cluster.member(0), "etcd_server_has_leader"));
    }
    // Certificates contain formatted dates.
    TidemarkCluster.builder().withSsl(true).start().close();
  }
}
