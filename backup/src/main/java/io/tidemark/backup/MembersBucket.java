package io.tidemark.backup;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.member.MemberTable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Codec for etcd's {@code members} bucket, which maps hexadecimal member IDs to JSON. The bucket
 * only documents which cluster a backup came from.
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
      rows.put(Long.toHexString(member.getID()), toJson(member));
    }
    for (Map.Entry<String, String> row : rows.entrySet()) {
      entrySink.put(ByteString.copyFromUtf8(row.getKey()), ByteString.copyFromUtf8(row.getValue()));
    }
  }

  @Override
  public void restore(ByteString key, ByteString value, BulkLoader loader) {
    // A restored cluster gets its members from the restore's initial cluster.
  }

  private static String toJson(Member member) {
    StringBuilder json = new StringBuilder();
    json.append("{\"id\":").append(Long.toUnsignedString(member.getID()));
    json.append(",\"peerURLs\":").append(toJsonArray(member.getPeerURLsList()));
    if (member.getIsLearner()) {
      json.append(",\"isLearner\":true");
    }
    if (!member.getName().isEmpty()) {
      json.append(",\"name\":").append(quote(member.getName()));
    }
    if (member.getClientURLsCount() > 0) {
      json.append(",\"clientURLs\":").append(toJsonArray(member.getClientURLsList()));
    }
    return json.append('}').toString();
  }

  private static String toJsonArray(List<String> texts) {
    return texts.stream().map(MembersBucket::quote).collect(Collectors.joining(",", "[", "]"));
  }

  private static String quote(String text) {
    StringBuilder out = new StringBuilder("\"");
    for (char c : text.toCharArray()) {
      if (c < ' ' || c == '"' || c == '\\') {
        out.append("\\u00").append(Character.forDigit(c >> 4, 16));
        out.append(Character.forDigit(c & 15, 16));
      } else {
        out.append(c);
      }
    }
    return out.append('"').toString();
  }
}
