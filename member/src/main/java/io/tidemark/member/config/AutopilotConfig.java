package io.tidemark.member.config;

import com.google.protobuf.ByteString;
import io.tidemark.api.peerpb.JoinRequest;
import io.tidemark.clusterconfig.model.Password;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The settings of {@code --autopilot}.
 *
 * @param token the cluster token that a joining member must present
 * @param rootPassword the configured password of root, or null
 * @param peersAuthenticated whether every peer listener requires a client certificate
 * @param stateGiven whether {@code --initial-cluster-state} is set explicitly
 * @param instanceId the value of {@code --instance-id}, or empty
 */
public record AutopilotConfig(
    String token,
    @Nullable Password rootPassword,
    boolean peersAuthenticated,
    boolean stateGiven,
    String instanceId) {
  private static final String MAC = "HmacSHA256";

  /**
   * Returns the proof that the sender of a request knows the root password, which is valid only for
   * that member ID and those peer URLs. Empty if there is no password.
   */
  public ByteString passwordProof(JoinRequest request) {
    if (rootPassword == null) {
      return ByteString.EMPTY;
    }
    try {
      Mac mac = Mac.getInstance(MAC);
      mac.init(new SecretKeySpec(rootPassword.value().getBytes(StandardCharsets.UTF_8), MAC));
      String subject =
          Long.toHexString(request.getMemberId())
              + " "
              + String.join(",", request.getPeerUrlsList());
      return ByteString.copyFrom(mac.doFinal(subject.getBytes(StandardCharsets.UTF_8)));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has " + MAC, e);
    }
  }
}
