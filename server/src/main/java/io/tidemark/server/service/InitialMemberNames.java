package io.tidemark.server.service;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.raftcore.config.PeerInfo;
import java.net.URI;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Names the initial members that have never started, as etcd does, because scripts find a member by
 * its name. The member table gets a name only from the member itself, and its absence tells that
 * the member has not voted yet. Immutable.
 */
public final class InitialMemberNames {
  private final Map<Long, String> names = new HashMap<>();

  /**
   * Matches the members with which the cluster began against {@code --initial-cluster}.
   *
   * @param listed the peer URLs by name
   */
  public InitialMemberNames(List<PeerInfo> initialMembers, Map<String, List<URI>> listed) {
    for (PeerInfo member : initialMembers) {
      listed.forEach((name, urls) -> {
        if (!Collections.disjoint(urls, member.peerUrls())) {
          names.put(member.id(), name);
        }
      });
    }
  }

  Member withName(Member member) {
    return member.getName().isEmpty()
        ? member.toBuilder().setName(names.getOrDefault(member.getID(), "")).build()
        : member;
  }

  /** Names the members in the encoded response to a membership change, given its empty builder. */
  ByteString withNames(ByteString encoded, Message.Builder response) {
    try {
      response.mergeFrom(encoded);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the state machine returned a malformed response", e);
    }
    FieldDescriptor members = response.getDescriptorForType().findFieldByName("members");
    for (int i = 0; i < response.getRepeatedFieldCount(members); i++) {
      response.setRepeatedField(
          members, i, withName((Member) response.getRepeatedField(members, i)));
    }
    return response.build().toByteString();
  }
}
