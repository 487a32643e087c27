package io.tidemark.server.discovery;

import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.model.BootstrapConfig;
import io.tidemark.clusterconfig.model.TlsInfo;
import io.tidemark.clusterconfig.types.PeerUrlMatcher;
import io.tidemark.clusterconfig.types.Urls;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Hashtable;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import javax.naming.CompositeName;
import javax.naming.Context;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.DirContext;
import javax.naming.directory.InitialDirContext;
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
    List<URI> urls = new ArrayList<>(lookUp("https", "_etcd-server-ssl" + suffix));
    TlsInfo tls = config.security().peer();
    if (!urls.isEmpty() && tls.trustedCaFile() == null && !tls.autoTls()) {
      // A forged record could name any host that has a certificate from a public CA.
      throw new IOException(
          "--discovery-srv found https peer URLs, which need --peer-trusted-ca-file");
    }
    Set<URI> plaintext = lookUp("http", "_etcd-server" + suffix);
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

  /**
   * Returns the URLs of a name's SRV records. Only a missing name is not an error: members that
   * missed some records would bootstrap different clusters.
   */
  @SuppressWarnings("BanJNDI") // the DNS provider returns text, and deserializes nothing
  private static Set<URI> lookUp(String scheme, String name) throws IOException {
    Set<URI> urls = new TreeSet<>();
    try {
      DirContext dns =
          new InitialDirContext(
              new Hashtable<>(
                  Map.of(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory")));
      try {
        Attribute records =
            dns.getAttributes(new CompositeName().add(name), new String[] {"SRV"}).get("SRV");
        for (int i = 0; records != null && i < records.size(); i++) {
          String[] fields =
              records.get(i).toString().split(" ", -1); // priority, weight, port, target
          urls.add(
              URI.create(scheme + "://" + fields[3].replaceFirst("\\.$", "") + ":" + fields[2]));
        }
      } finally {
        dns.close();
      }
    } catch (NameNotFoundException absent) {
      return Set.of();
    } catch (NamingException | IllegalArgumentException e) {
      throw new IOException("error querying DNS SRV records for " + name + ": " + e, e);
    }
    return urls;
  }
}
