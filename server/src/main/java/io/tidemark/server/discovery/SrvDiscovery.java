package io.tidemark.server.discovery;

import com.google.common.base.Ascii;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.model.BootstrapConfig;
import io.tidemark.clusterconfig.model.TlsInfo;
import io.tidemark.clusterconfig.types.DnsRecords;
import io.tidemark.clusterconfig.types.PeerUrlMatcher;
import io.tidemark.clusterconfig.types.Urls;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the initial cluster from DNS, as {@code --discovery-srv} does in etcd: each SRV record of
 * {@code _etcd-server-ssl._tcp} is an https peer URL, and each of {@code _etcd-server._tcp} an http
 * one. Stateless; blocks on DNS.
 *
 * @see <a href="https://etcd.io/docs/v3.6/op-guide/clustering/#dns-discovery">DNS discovery</a>
 */
public final class SrvDiscovery {
  private static final Logger LOG = LoggerFactory.getLogger(SrvDiscovery.class);

  private SrvDiscovery() {}

  /**
   * Returns the peer URLs by member name. The other members are named after their URLs.
   *
   * @throws IOException if DNS fails, or no record matches this member's advertised peer URLs
   */
  public static Map<String, List<URI>> resolve(MemberConfig config) throws IOException {
    BootstrapConfig bootstrap = config.bootstrap();
    String suffix =
        (bootstrap.srvName().isEmpty() ? "" : "-" + bootstrap.srvName())
            + "._tcp."
            + bootstrap.srvDomain();
    List<URI> urls = new ArrayList<>(DnsRecords.services("https", "_etcd-server-ssl" + suffix));
    TlsInfo tls = config.security().peer();
    if (tls.trustedCaFile() == null
        && !tls.autoTls()
        && !urls.stream().allMatch(url -> isInDomain(url, bootstrap.srvDomain()))) {
      // A forged record could name any host that has a certificate from a public CA.
      throw new IOException(
          "--discovery-srv found https peer URLs outside its domain, which need"
              + " --peer-trusted-ca-file");
    }
    Set<URI> plaintext = DnsRecords.services("http", "_etcd-server" + suffix);
    if (!plaintext.isEmpty() && config.urls().advertisePeer().stream().allMatch(Urls::isTls)) {
      // A forged record could add a member that needs no certificate.
      throw new IOException(
          "this member's peer URLs are https, but _etcd-server"
              + suffix
              + " lists "
              + plaintext
              + "; delete those records");
    }
    urls.addAll(plaintext);
    PeerUrlMatcher matcher = new PeerUrlMatcher(Duration.ZERO);
    Map<String, List<URI>> cluster = new TreeMap<>();
    for (URI url : urls) {
      boolean own =
          config.urls().advertisePeer().stream()
              .anyMatch(advertised -> matcher.matches(List.of(advertised), List.of(url)));
      cluster
          .computeIfAbsent(own ? config.name() : url.toString(), name -> new ArrayList<>())
          .add(url);
    }
    if (!cluster.containsKey(config.name())) {
      throw new IOException(
          ("cannot find local etcd member \"%1$s\" in SRV records: _etcd-server-ssl%2$s and"
                  + " _etcd-server%2$s list %3$s, but --initial-advertise-peer-urls is %4$s%5$s")
              .formatted(
                  config.name(),
                  suffix,
                  urls,
                  config.urls().advertisePeer(),
                  matcher.describeFailures()));
    }
    LOG.atInfo().addKeyValue("peer-urls", urls).log("got bootstrap from DNS for etcd-server");
    return cluster;
  }

  private static boolean isInDomain(URI url, String domain) {
    return url.getHost() != null
        && Ascii.toLowerCase("." + url.getHost())
            .endsWith(Ascii.toLowerCase("." + domain.replaceFirst("\\.$", "")));
  }
}
