package io.tidemark.server.http.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.server.http.HttpRequestContext;
import io.tidemark.server.http.ServerHttpRequest;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class VersionHandlerTest {
  private static final String TIDEMARK_FIELDS =
      ",\"tidemark\":\""
          + TidemarkVersion.TIDEMARK
          + "\",\"featureLevel\":7,\"minFeatureLevel\":1,\"maxFeatureLevel\":3}";

  private boolean decided;
  private final VersionHandler handler =
      new VersionHandler(TidemarkVersion.reported("3.7.1"), () -> decided, () -> 7);

  private String body() {
    return handler
        .handle(
            new ServerHttpRequest(
                "GET",
                "/version",
                Map.of(),
                Map.of(),
                ByteString.EMPTY,
                HttpRequestContext.detached()))
        .toCompletableFuture()
        .join()
        .body()
        .toStringUtf8();
  }

  @Test
  void clusterVersionIsKnownFromTheFirstLeaderOn() {
    assertEquals(
        "{\"etcdserver\":\"3.7.1\",\"etcdcluster\":\"not_decided\",\"storage\":\"unknown\""
            + TIDEMARK_FIELDS,
        body());
    decided = true;
    String known =
        "{\"etcdserver\":\"3.7.1\",\"etcdcluster\":\"3.7.0\",\"storage\":\"3.7.0\""
            + TIDEMARK_FIELDS;
    assertEquals(known, body());
    decided = false;
    assertEquals(known, body());
  }
}
