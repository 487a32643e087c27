package io.tidemark.server.http.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.server.testing.SingleMemberCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that {@code /debug/pprof/} is served only with {@code --enable-pprof} or, as in etcd, with
 * {@code --log-level=debug}.
 */
@Timeout(60)
@Tag("slow")
class PprofFlagTest {
  @ParameterizedTest
  @CsvSource({"--enable-pprof, 200", "--log-level=debug, 200", "--enable-pprof=false, 404"})
  void pprofEndpointsAreServedOnlyWhenEnabled(String flag, int status, @TempDir Path data)
      throws Exception {
    try (SingleMemberCluster server =
        SingleMemberCluster.start(data, flag, "--enable-grpc-gateway=false")) {
      for (String endpoint : new String[] {"", "goroutine", "heap", "profile?seconds=1"}) {
        URI address =
            URI.create(
                "http://127.0.0.1:"
                    + server.member.clientPorts().get(0)
                    + "/debug/pprof/"
                    + endpoint);
        assertEquals(
            status,
            HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(address).build(), BodyHandlers.discarding())
                .statusCode(),
            endpoint);
      }
    }
  }
}
