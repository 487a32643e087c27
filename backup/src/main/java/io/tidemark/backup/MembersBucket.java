package io.tidemark.backup;

import com.google.gson.stream.JsonWriter;
import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.common.io.JsonText;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.cluster.MemberTable;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

/**
 * Codec for etcd's {@code members} bucket, which maps hexadecimal member IDs to JSON. The bucket
 * only documents which cluster a backup came from; the members of a restored cluster come from
 * {@code --initial-cluster}.
 */
final class MembersBucket implements BucketCodec {
  @Override
  public String name() {
    return "members";
  }

  @Override
  public void export(ReadView view, EntrySink entrySink) throws IOException {
    Map<String, String> rows = new TreeMap<>();
    for (Member member : MemberTable.members(view)) {
      rows.put(
          Long.toHexString(member.getID()), JsonText.object(json -> writeFields(json, member)));
    }
    for (Map.Entry<String, String> row : rows.entrySet()) {
      entrySink.put(ByteString.copyFromUtf8(row.getKey()), ByteString.copyFromUtf8(row.getValue()));
    }
  }

  private static void writeFields(JsonWriter json, Member member) throws IOException {
    json.name("id").jsonValue(Long.toUnsignedString(member.getID()));
    JsonText.writeStrings(json.name("peerURLs"), member.getPeerURLsList());
    if (member.getIsLearner()) {
      json.name("isLearner").value(true);
    }
    if (!member.getName().isEmpty()) {
      json.name("name").value(member.getName());
    }
    if (member.getClientURLsCount() > 0) {
      JsonText.writeStrings(json.name("clientURLs"), member.getClientURLsList());
    }
  }
}
