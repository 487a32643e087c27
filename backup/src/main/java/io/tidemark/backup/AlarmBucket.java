package io.tidemark.backup;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.cluster.ActiveAlarms;
import java.io.IOException;
import java.util.List;

/**
 * Codec for etcd's {@code alarm} bucket. Keys are serialized {@link AlarmMember} messages and
 * values are empty. Alarms refer to members of the old cluster and are not restored.
 */
final class AlarmBucket implements BucketCodec {
  @Override
  public String name() {
    return "alarm";
  }

  @Override
  public void export(ReadView view, EntrySink entrySink) throws IOException {
    List<ByteString> raised =
        ActiveAlarms.load(view).all().stream()
            .map(AlarmMember::toByteString)
            .sorted(ByteString.unsignedLexicographicalComparator())
            .toList();
    for (ByteString alarm : raised) {
      entrySink.put(alarm, ByteString.EMPTY);
    }
  }
}
