package io.tidemark.standby;

import com.google.common.base.Splitter;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.model.StandbyConfig;
import io.tidemark.clusterconfig.model.TlsInfo;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.statemachine.standby.Standby;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides whether a member with {@code --standby-of} may serve. Has no thread, and makes no call.
 */
final class StandbyStartup {
  private StandbyStartup() {}

  /**
   * Returns why the member must stop. A promoted cluster takes writes, so it may not run with the
   * belief of its operator that it follows another cluster.
   *
   * @param urls those of {@code --standby-of}
   */
  static Optional<String> refusal(Standby standby, List<String> urls) {
    if (standby instanceof Standby.Promoted promoted) {
      String former = promoted.progress().source().getUrls();
      if (Collections.disjoint(urls, Splitter.on(',').splitToList(former))) {
        return Optional.of(
            "this cluster was promoted from %s and has writes of its own, so it cannot follow %s; to make it a standby, save a snapshot and start all members with empty data directories; to keep it, remove --standby-of"
                .formatted(former, String.join(",", urls)));
      }
    }
    return Optional.empty();
  }

  /** Returns whether the member shows the source a certificate, and admits clients without one. */
  static boolean exposesSource(MemberConfig member) {
    StandbyConfig standby = member.standby();
    TlsInfo tls = member.security().client();
    boolean checksCertificates = tls.clientCertAuth() || tls.trustedCaFile() != null;
    return standby != null
        && standby.certFile() != null
        && Stream.concat(
                member.urls().listenClient().stream(), member.urls().listenClientHttp().stream())
            .anyMatch(url -> !Urls.isUnix(url) && !(Urls.isTls(url) && checksCertificates));
  }
}
