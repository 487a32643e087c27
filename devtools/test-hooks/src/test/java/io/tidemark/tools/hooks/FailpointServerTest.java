package io.tidemark.tools.hooks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.common.failpoint.Failpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests gofail's HTTP API and the actions of failpoints. */
class FailpointServerTest {
  private static final String NAME = "raftBeforeApplySnap";

  private final HttpClient http = HttpClient.newHttpClient();
  private final List<String> panics = new ArrayList<>();
  private final FailpointRegistry registry = new FailpointRegistry(panics::add);
  private final FailpointServer server;

  FailpointServerTest() throws IOException {
    server = FailpointServer.listen("127.0.0.1:0", registry);
  }

  @AfterEach
  void close() {
    server.close();
    for (Failpoint failpoint : Failpoint.values()) {
      failpoint.disable();
    }
  }

  /** Sends a request and returns the status code and body of the response. */
  private String send(String method, String path, String body) throws Exception {
    var response =
        http.send(
            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path))
                .method(method, BodyPublishers.ofString(body))
                .build(),
            BodyHandlers.ofString());
    return response.statusCode() + " " + response.body();
  }

  @Test
  void listsAllPoints() throws Exception {
    registry.setAll(NAME + "=sleep(5)");
    assertEquals(
        """
        200 afterApplyOneEntryNormal=
        applyAfterOpenSnapshot=
        applyBeforeOpenSnapshot=
        beforeApplyOneConfChange=
        beforeApplyOneEntryNormal=
        beforeCheckpointInLeaseRenew=
        checkpointBeforePublish=
        checkpointBeforePurge=
        compactAfterCommitBatch=
        compactAfterCommitScheduledCompact=
        compactAfterSetFinishedCompact=
        compactBeforeCommitBatch=
        compactBeforeSetFinishedCompact=
        defragBeforeCopy=
        defragdbFail=
        raftAfterApplySnap=
        raftAfterSave=
        raftAfterSaveSnap=
        raftBeforeApplySnap=sleep(5)
        raftBeforeLeaderAppend=
        raftBeforeReceive=
        raftBeforeSave=
        raftBeforeSaveSnap=
        raftBeforeSendAppend=
        raftBeforeSyncHardState=
        standbyAfterFence=
        standbyBeforeLoadPart=
        standbyBeforePromote=
        walAfterSync=
        walBeforeSync=
        """,
        send("GET", "/", ""));
  }

  @Test
  void setsShowsCountsAndClears() throws Exception {
    assertEquals(
        "404 failed to GET: failpoint: failpoint is disabled\n", send("GET", "/" + NAME, ""));
    assertEquals("204 ", send("PUT", "/" + NAME, "sleep(1)"));
    assertEquals("200 sleep(1)\n", send("GET", "/" + NAME, ""));
    assertEquals("200 0", send("GET", "/" + NAME + "/count", ""));
    Failpoint.BEFORE_APPLY_SNAPSHOT.hit();
    assertEquals("200 1", send("GET", "/" + NAME + "/count", ""));
    assertEquals("204 ", send("DELETE", "/" + NAME, ""));
    assertEquals(
        "400 failed to delete failpoint failpoint: failpoint is disabled\n",
        send("DELETE", "/" + NAME, ""));
  }

  @Test
  void setsSeveral() throws Exception {
    assertEquals("204 ", send("PUT", "/failpoints", NAME + "=off;raftAfterApplySnap=off"));
    assertEquals("200 off\n", send("GET", "/raftAfterApplySnap", ""));
    assertEquals("204 ", send("DELETE", "/raftAfterApplySnap", ""));
  }

  @Test
  void environmentVariableSetsKnownPointsAndReturnsUnknownNames() throws Exception {
    assertEquals(List.of("nowhere"), registry.setAll(NAME + "=sleep(\"2s\");nowhere=off;"));
    assertEquals("200 sleep(\"2s\")\n", send("GET", "/" + NAME, ""));
    assertEquals(List.of(), registry.setAll(""));
    assertThrows(IllegalArgumentException.class, () -> registry.setAll(NAME));
  }

  @Test
  void rejectsUnknownNamesAndMalformedTerms() throws Exception {
    String notFound = "failpoint: failpoint does not exist\n";
    assertEquals("404 failed to GET: " + notFound, send("GET", "/nowhere", ""));
    assertEquals("404 failed to GET: " + notFound, send("GET", "/nowhere/count", ""));
    assertEquals("400 fail to set failpoint: " + notFound, send("PUT", "/nowhere", "off"));
    assertEquals("400 failed to delete failpoint " + notFound, send("DELETE", "/nowhere", ""));
    assertEquals(
        "400 fail to set failpoint: failpoint: could not parse terms: explode\n",
        send("PUT", "/" + NAME, "explode"));
    assertEquals("400 fail to parse failpoint: x\n", send("PUT", "/failpoints", "x"));
    assertEquals("405 Method not allowed\n", send("POST", "/" + NAME, "off"));
  }

  @Test
  void panicCallsTheHandler() {
    registry.setAll(NAME + "=1*off->panic");
    Failpoint.BEFORE_APPLY_SNAPSHOT.hit();
    assertEquals(List.of(), panics);
    Failpoint.BEFORE_APPLY_SNAPSHOT.hit();
    assertEquals(List.of("failpoint panic: " + NAME), panics);
  }

  @Test
  void returnFailsOnlyWhereAnErrorCanBeReported() {
    registry.setAll(NAME + "=return(\"no space\");defragdbFail=1*return(\"no space\")");
    Failpoint.BEFORE_APPLY_SNAPSHOT.hit();
    UncheckedIOException error =
        assertThrows(UncheckedIOException.class, Failpoint.DEFRAG_FAIL::hit);
    assertEquals("java.io.IOException: no space", error.getMessage());
    Failpoint.DEFRAG_FAIL.hit();
  }

  @Test
  void evaluatesChainedTermsInOrder() {
    FailpointTerms terms = FailpointTerms.parse("1*print->2*sleep(\"1.5s\")->0%panic->off");
    assertEquals(
        new FailpointTerms.Effect(FailpointTerms.Kind.PRINT, Duration.ZERO, ""), terms.next());
    FailpointTerms.Effect sleep =
        new FailpointTerms.Effect(FailpointTerms.Kind.SLEEP, Duration.ofMillis(1_500), "1.5s");
    assertEquals(sleep, terms.next());
    assertEquals(sleep, terms.next());
    assertEquals(FailpointTerms.Effect.NONE, terms.next());
  }
}
