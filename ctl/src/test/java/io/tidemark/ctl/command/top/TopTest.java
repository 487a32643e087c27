package io.tidemark.ctl.command.top;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.api.tidemarkpb.ClientUsage;
import io.tidemark.api.tidemarkpb.MemberStatus;
import io.tidemark.api.tidemarkpb.MemberView;
import io.tidemark.api.tidemarkpb.MembersResponse;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TopTest {
  private static final StatusResponse STATUS =
      StatusResponse.newBuilder()
          .setHeader(ResponseHeader.newBuilder().setMemberId(0xab).setRevision(7))
          .setLeader(0xab)
          .setRaftTerm(3)
          .setDbSize(25_000)
          .addErrors("memberID:171 alarm:NOSPACE ")
          .build();

  private static TopSample sampleAt(long seconds, String metricsText) {
    return new TopSample(
        "a:1", STATUS, "", TopSample.parseMetrics(metricsText), seconds * 1_000_000_000);
  }

  @Test
  void sumsMetricsAcrossLabels() {
    assertEquals(
        Map.of("a", 3.5, "b_total", 7.0, "odd", 0.0),
        TopSample.parseMetrics(
            "# TYPE a gauge\na 3.5\nb_total{x=\"1 2\"} 3\nb_total{x=\"2\"} 4\nodd ?\n"));
  }

  @Test
  void computesRatesFromCounterDeltas() {
    TopSample before =
        sampleAt(
            10,
            "tidemark_write_entry_commands_sum 100\ntidemark_write_commit_seconds_sum 1\n"
                + "tidemark_write_commit_seconds_count 10\n");
    TopSample now =
        sampleAt(
            12,
            "tidemark_write_entry_commands_sum 300\ntidemark_write_commit_seconds_sum 1.5\n"
                + "tidemark_write_commit_seconds_count 110\ntidemark_leader_commit_index 50\n"
                + "tidemark_applied_index 48\ntidemark_watch_victims 2\n"
                + "tidemark_leader_commit_age_milliseconds 20\n");
    TopRow row = TopRow.of(before, now);
    assertEquals("leader", row.role());
    assertEquals("ab", row.id());
    assertEquals(100.0, row.writesPerSecond());
    assertEquals(5.0, row.commitMillis());
    assertEquals(2, row.lag());
    assertEquals(2, row.victims());
    assertNull(row.readsPerSecond());
    assertEquals(
        List.of(
            "a:1",
            "leader",
            "3",
            "7",
            "2",
            "20ms",
            "25 kB",
            "100",
            "-",
            "-",
            "-",
            "5.0ms",
            "-",
            "-",
            "-",
            "2",
            "memberID:171 alarm:NOSPACE "),
        TopFormatter.cells(row));
  }

  /** A member's counters restart from 0 when the member restarts. */
  @Test
  void counterResetDoesNotYieldNegativeRate() {
    TopRow row =
        TopRow.of(
            sampleAt(1, "tidemark_write_entry_commands_sum 100\n"),
            sampleAt(2, "tidemark_write_entry_commands_sum 30\n"));
    assertEquals(30.0, row.writesPerSecond());
  }

  @Test
  void listsTheClientsOfAllMembersByActivity() {
    ClientUsage quiet = ClientUsage.newBuilder().setName("10.0.0.1:5").setActivity(1).build();
    ClientUsage noisy =
        ClientUsage.newBuilder()
            .setName("user:batch")
            .setActivity(2)
            .setRequests(900)
            .setRejections(8)
            .setRequestsPerSecond(450)
            .setReceivedBytesPerSecond(29e6)
            .setSentBytesPerSecond(13e3)
            .setQueueMillis(1.5)
            .setRejectionsPerSecond(4)
            .setWatchStreams(1)
            .setSynced(5)
            .setUnsynced(6)
            .setVictims(7)
            .build();
    List<TopClient> clients =
        TopClient.of(
            MembersResponse.newBuilder()
                .addMembers(view("a", quiet))
                .addMembers(view("b", noisy))
                .build());
    assertEquals(
        List.of(
            "",
            "CLIENT      MEMBER  REQUESTS/S  RECEIVED/S  SENT/S  QUEUE  REJECTED/S  SYNCED  UNSYNCED  VICTIMS",
            "user:batch  b       450         29 MB       13 kB   1.5ms  4           5       6         7",
            "10.0.0.1:5  a       0           0 B         0 B     0.0ms  0           0       0         0"),
        TopFormatter.toText(List.of(), clients, false).lines().skip(1).toList());
    assertEquals(
        "{'members':[],'clients':[{'client':'user:batch','member':'b','requests':900,"
            + "'rejections':8,'requests_per_second':450.0,'received_bytes_per_second':2.9E7,"
            + "'sent_bytes_per_second':13000.0,'queue_millis':1.5,'rejections_per_second':4.0,"
            + "'watchers':{'streams':1,'synced':5,'unsynced':6,'victims':7}}]}",
        TopFormatter.toJson(List.of(), clients.subList(0, 1)).replace('"', '\''));
  }

  private static MemberView view(String member, ClientUsage client) {
    return MemberView.newBuilder()
        .setMember(Member.newBuilder().setName(member))
        .setStatus(MemberStatus.newBuilder().addClients(client))
        .build();
  }

  @Test
  void showsPlaceholdersForUnknownValues() {
    TopSample down = new TopSample("a:1", null, "gone", Map.of(), 0);
    TopRow row = TopRow.of(null, down);
    assertEquals(
        "{\"members\":[{\"endpoint\":\"a:1\",\"id\":\"\",\"role\":\"down\",\"term\":null,"
            + "\"revision\":null,\"lag_entries\":null,\"lag_age_millis\":null,\"db_size\":null,"
            + "\"writes_per_second\":null,\"reads_per_second\":null,\"events_per_second\":null,"
            + "\"fsync_millis\":null,\"commit_millis\":null,\"pending\":null,"
            + "\"watchers\":{\"streams\":null,\"synced\":null,\"unsynced\":null,"
            + "\"victims\":null},\"errors\":[\"gone\"]}],\"clients\":[]}",
        TopFormatter.toJson(List.of(row), List.of()));
    String[] lines = TopFormatter.toText(List.of(row), List.of(), false).split("\n", -1);
    assertEquals(3, lines.length);
    assertEquals("a:1       down  -     -", lines[1].substring(0, 23));
  }
}
