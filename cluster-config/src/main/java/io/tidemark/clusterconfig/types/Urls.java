package io.tidemark.clusterconfig.types;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses and validates URLs on the command line, with etcd's error messages. Stateless. */
public final class Urls {
  private static final Set<String> SCHEMES = Set.of("http", "https", "unix", "unixs");
  private static final Pattern IPV4 = Pattern.compile("\\d{1,3}(\\.\\d{1,3}){3}");

  private Urls() {}

  /**
   * Parses comma-separated URLs, preserving order and dropping duplicates. Appends a message to
   * {@code errors} for each invalid URL.
   */
  public static List<URI> parse(String text, List<String> errors) {
    Set<URI> urls = new LinkedHashSet<>();
    for (String item : text.split(",", -1)) {
      String trimmed = item.trim();
      if (trimmed.isEmpty() && text.isBlank()) {
        continue;
      }
      URI url = parseOne(trimmed, text, errors);
      if (url != null) {
        urls.add(url);
      }
    }
    return List.copyOf(urls);
  }

  private static @Nullable URI parseOne(String text, String list, List<String> errors) {
    String shown = Redaction.show(text, list);
    URI url;
    try {
      // Go treats the scheme as case-insensitive.
      int colon = Math.max(0, text.indexOf(':'));
      url = new URI(text.substring(0, colon).toLowerCase(Locale.ROOT) + text.substring(colon));
    } catch (URISyntaxException e) {
      errors.add(
          "parse \""
              + shown
              + "\": "
              + e.getReason()
              + (text.contains("%25") ? "; give an IPv6 zone as the index of its interface" : ""));
      return null;
    }
    String scheme = url.getScheme();
    if (scheme == null || !SCHEMES.contains(scheme)) {
      errors.add("URL scheme must be http, https, unix, or unixs: " + shown);
      return null;
    }
    if (isUnix(url) && address(url).isEmpty()) {
      errors.add("URL has no socket path, as in unix:///run/etcd.sock: " + shown);
      return null;
    }
    if (!isUnix(url)) {
      if (HostPort.of(url).port() < 0) {
        errors.add("URL address does not have the form \"host:port\": " + shown);
        return null;
      }
      String path = url.getRawPath();
      if (path != null && !path.isEmpty()) {
        errors.add("URL must not contain a path: " + shown);
        return null;
      }
    }
    return url;
  }

  /**
   * Parses {@code name=url,name=url}, in which a name may occur several times. Appends a message to
   * {@code errors} for each invalid entry.
   */
  public static Map<String, List<URI>> parseInitialCluster(String text, List<String> errors) {
    Map<String, List<URI>> cluster = new LinkedHashMap<>();
    for (String item : text.split(",", -1)) {
      String trimmed = item.trim();
      if (trimmed.isEmpty()) {
        continue;
      }
      int equals = trimmed.indexOf('=');
      if (equals <= 0 || equals == trimmed.length() - 1) {
        errors.add(
            "empty URL given for \"" + Redaction.show(trimmed.replace("=", ""), text) + "\"");
        continue;
      }
      URI url = parseOne(trimmed.substring(equals + 1).trim(), text, errors);
      if (url != null) {
        cluster.computeIfAbsent(trimmed.substring(0, equals), n -> new ArrayList<>()).add(url);
      }
    }
    return cluster;
  }

  /** Returns the URL without its user info, query and fragment, which no connection uses. */
  public static URI withoutCredentials(URI url) {
    if (isUnix(url)) {
      return url;
    }
    String authority = url.getRawAuthority();
    return URI.create(
        url.getScheme() + "://" + authority.substring(authority.lastIndexOf('@') + 1));
  }

  /** Returns the URLs in the order in which etcd lists those of a member. */
  public static List<URI> sorted(List<URI> urls) {
    return urls.stream().sorted(Comparator.comparing(URI::toString)).toList();
  }

  /** Returns whether a server can bind to the URL without a DNS lookup. */
  public static boolean isBindable(URI url) {
    if (isUnix(url)) {
      return true;
    }
    String host = HostPort.of(url).host();
    return host.equals("localhost") || host.contains(":") || IPV4.matcher(host).matches();
  }

  /**
   * Returns the URL without its scheme: the host and port, or a socket path. As in etcd, {@code
   * unix:///a/b} is the path "/a/b" and {@code unix://a:1} is the relative path "a:1".
   */
  public static String address(URI url) {
    return Objects.toString(url.getRawAuthority(), "") + Objects.toString(url.getPath(), "");
  }

  /**
   * Returns the name that the server's certificate must match; "localhost" for {@code
   * unixs:///a/b}.
   */
  public static String serverName(URI url) {
    String host = HostPort.of(url).host();
    return isUnix(url) && host.isEmpty()
        ? "localhost"
        : host.replaceFirst("%.*", ""); // certificates have no zones
  }

  /** Returns whether the scheme is {@code unix} or {@code unixs}. */
  public static boolean isUnix(URI url) {
    return "unix".equals(url.getScheme()) || "unixs".equals(url.getScheme());
  }

  /** Returns whether the scheme is {@code https} or {@code unixs}. */
  public static boolean isTls(URI url) {
    return "https".equals(url.getScheme()) || "unixs".equals(url.getScheme());
  }
}
