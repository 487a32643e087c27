package io.tidemark.statemachine.cluster;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.tidemark.api.tidemarkpb.Policy;
import io.tidemark.common.flow.Priority;

/**
 * The rows of the POLICY table. The key is the field number of the subject (1 byte) followed by the
 * subject, and the value is the {@link Policy} message.
 *
 * <p>The limits determine the outcome of a command, so changing them needs a new feature level.
 */
public final class PolicySchema {
  public static final int MAX_POLICIES = 1000;
  static final int MAX_SUBJECT_BYTES = 1024;

  private PolicySchema() {}

  /**
   * Checks the subject and the priority of a policy, and returns it without unknown fields.
   *
   * @throws IllegalArgumentException with a message for the client, if the policy is invalid
   */
  public static Policy validate(Policy policy) {
    int size = subject(policy).size();
    if (size == 0 || size > MAX_SUBJECT_BYTES) {
      throw new IllegalArgumentException(
          "a policy needs a user, certificate or prefix of 1 to " + MAX_SUBJECT_BYTES + " bytes");
    }
    try {
      if (policy.hasPriority()) {
        var unused = Priority.parse(policy.getPriority());
      }
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          String.format("invalid priority \"%.40s\": %s", policy.getPriority(), e.getMessage()), e);
    }
    return policy.toBuilder().setUnknownFields(UnknownFieldSet.getDefaultInstance()).build();
  }

  /** Returns the key of a policy's row. */
  public static ByteString key(Policy policy) {
    return ByteString.copyFrom(new byte[] {(byte) policy.getSubjectCase().getNumber()})
        .concat(subject(policy));
  }

  private static ByteString subject(Policy policy) {
    return switch (policy.getSubjectCase()) {
      case USER -> policy.getUserBytes();
      case CERTIFICATE -> policy.getCertificateBytes();
      case PREFIX -> policy.getPrefix();
      case SUBJECT_NOT_SET -> ByteString.EMPTY;
    };
  }
}
