package io.tidemark.clusterconfig.types;

import java.io.IOException;
import java.net.URI;
import java.util.Hashtable;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import javax.naming.CompositeName;
import javax.naming.Context;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.DirContext;
import javax.naming.directory.InitialDirContext;

/** Queries DNS for SRV records. Stateless; blocks on DNS. */
public final class SrvRecords {
  private SrvRecords() {}

  /**
   * Returns the URLs of a name's SRV records. Only a missing name is not an error: members that
   * missed some records would bootstrap different clusters.
   */
  @SuppressWarnings("BanJNDI") // the DNS provider returns text, and deserializes nothing
  public static Set<URI> lookUp(String scheme, String name) throws IOException {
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
