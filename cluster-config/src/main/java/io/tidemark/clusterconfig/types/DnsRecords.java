package io.tidemark.clusterconfig.types;

import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.Hashtable;
import java.util.List;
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

/** Queries DNS for the records that the system's resolver does not return. Blocks on DNS. */
public final class DnsRecords {
  private DnsRecords() {}

  /**
   * Returns the URLs of a name's SRV records. Only a missing name is not an error: members that
   * missed some records would bootstrap different clusters.
   */
  public static Set<URI> services(String scheme, String name) throws IOException {
    Set<URI> urls = new TreeSet<>();
    for (String record : query("SRV", name)) {
      String[] fields = record.split(" ", -1); // priority, weight, port, target
      try {
        urls.add(URI.create(scheme + "://" + withoutRoot(fields[3]) + ":" + fields[2]));
      } catch (IllegalArgumentException e) {
        throw failure("SRV", name, e);
      }
    }
    return urls;
  }

  /** Returns the names in all PTR records of an address. */
  public static List<String> pointers(InetAddress address) throws IOException {
    byte[] bytes = address.getAddress();
    StringBuilder name = new StringBuilder(bytes.length == 4 ? "in-addr.arpa" : "ip6.arpa");
    for (byte part : bytes) {
      name.insert(
          0,
          bytes.length == 4 ? (part & 0xFF) + "." : "%x.%x.".formatted(part & 15, part >> 4 & 15));
    }
    return query("PTR", name.toString()).stream().map(DnsRecords::withoutRoot).toList();
  }

  private static String withoutRoot(String name) {
    return name.replaceFirst("\\.$", "");
  }

  @SuppressWarnings("BanJNDI") // the DNS provider returns text, and deserializes nothing
  private static List<String> query(String type, String name) throws IOException {
    List<String> found = new ArrayList<>();
    try {
      DirContext dns =
          new InitialDirContext(
              new Hashtable<>(
                  Map.of(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory")));
      try {
        Attribute records =
            dns.getAttributes(new CompositeName().add(name), new String[] {type}).get(type);
        for (int i = 0; records != null && i < records.size(); i++) {
          found.add(records.get(i).toString());
        }
      } finally {
        dns.close();
      }
    } catch (NameNotFoundException absent) {
      return List.of();
    } catch (NamingException | IllegalArgumentException e) {
      throw failure(type, name, e);
    }
    return found;
  }

  private static IOException failure(String type, String name, Exception cause) {
    return new IOException(
        "error querying DNS " + type + " records for " + name + ": " + cause, cause);
  }
}
