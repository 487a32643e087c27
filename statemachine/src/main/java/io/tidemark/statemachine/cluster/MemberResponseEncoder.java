package io.tidemark.statemachine.cluster;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberAddResponse;
import io.tidemark.api.etcdserverpb.MemberPromoteResponse;
import io.tidemark.api.etcdserverpb.MemberRemoveResponse;
import io.tidemark.api.etcdserverpb.MemberUpdateResponse;
import java.util.List;

/**
 * Serializes the responses of the Cluster service. The header is omitted because it carries no
 * revision for this service.
 *
 * @param members all members after the change
 */
public record MemberResponseEncoder(List<Member> members)
    implements MemberChange.Visitor<ByteString> {
  @Override
  public ByteString add(MemberChange.Add add) {
    return MemberAddResponse.newBuilder()
        .setMember(add.member())
        .addAllMembers(members)
        .build()
        .toByteString();
  }

  @Override
  public ByteString remove(MemberChange.Remove remove) {
    return MemberRemoveResponse.newBuilder().addAllMembers(members).build().toByteString();
  }

  @Override
  public ByteString update(MemberChange.Update update) {
    return MemberUpdateResponse.newBuilder().addAllMembers(members).build().toByteString();
  }

  @Override
  public ByteString promote(MemberChange.Promote promote) {
    return MemberPromoteResponse.newBuilder().addAllMembers(members).build().toByteString();
  }
}
