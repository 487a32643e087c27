package io.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.MemberUpdateRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.raftcore.fixtures.FreePorts;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the usual move to other ports or to TLS: all updates first, and then all restarts. */
@Timeout(120)
@Tag("slow")
final class UpdatedPeerUrlsTest {
  @TempDir Path data;

  private final List<SingleMemberCluster> members = new ArrayList<>();

  @AfterEach
  void stop() {
    members.forEach(SingleMemberCluster::close);
  }

  @ParameterizedTest
  @CsvSource({"http, true", "https, false"})
  void theOthersTakeWritesWhileEachMemberIsDownForItsTurn(String scheme, boolean updatedAgain)
      throws Exception {
    List<String> oldUrls = newUrls("http");
    List<String> newUrls = newUrls(scheme);
    for (int i = 0; i < 3; i++) {
      members.add(launch(i, oldUrls));
    }
    List<Long> ids = new ArrayList<>();
    for (SingleMemberCluster member : members) {
      member.member.ready().get();
      ids.add(put(member).getMemberId());
    }
    update(ids, newUrls);
    if (updatedAgain) {
      update(ids, newUrls(scheme)); // to URLs at which the members will not listen yet
    }

    long revision = 0;
    for (SingleMemberCluster member : members) {
      revision = put(member).getRevision();
    }
    for (int i = 0; i < 3; i++) {
      members.get(i).close();
      assertEquals(++revision, put(members.get((i + 1) % 3)).getRevision());
      assertEquals(++revision, put(members.get((i + 2) % 3)).getRevision());
      members.set(i, launch(i, newUrls));
      members.get(i).member.ready().get();
    }
  }

  private void update(List<Long> ids, List<String> urls) {
    for (int i = 0; i < 3; i++) {
      var request = MemberUpdateRequest.newBuilder().setID(ids.get(i)).addPeerURLs(urls.get(i));
      var unused =
          ClusterGrpc.newBlockingStub(members.get(0).channel).memberUpdate(request.build());
    }
  }

  private static List<String> newUrls(String scheme) {
    return Stream.generate(() -> scheme + "://127.0.0.1:" + FreePorts.take()).limit(3).toList();
  }

  private SingleMemberCluster launch(int index, List<String> urls) throws Exception {
    List<String> others =
        IntStream.range(0, 3)
            .filter(i -> i != index)
            .mapToObj(i -> "m" + i + "=" + urls.get(i))
            .toList();
    String name = "m" + index;
    return SingleMemberCluster.launch(
        SingleMemberCluster.config(
            name, urls.get(index), data.resolve(name), others, "--peer-auto-tls"));
  }

  private static ResponseHeader put(SingleMemberCluster member) {
    return KVGrpc.newBlockingStub(member.channel)
        .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build())
        .getHeader();
  }
}
