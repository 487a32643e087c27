package io.tidemark.ctl.client;

import io.tidemark.clusterconfig.PasswordFile;
import io.tidemark.clusterconfig.types.DnsRecords;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/**
 * The options that every command accepts, before or after the command name. A boolean needs a
 * {@code fallbackValue}: without one, picocli negates a default that the environment has set.
 */
public final class GlobalOptions {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = ScopeType.INHERIT,
      description = "Show this help.")
  boolean help;

  @Option(
      names = "--endpoints",
      scope = ScopeType.INHERIT,
      defaultValue = "127.0.0.1:2379",
      description = "Comma-separated client endpoints (default: ${DEFAULT-VALUE}).")
  public List<String> endpoints = new ArrayList<>();

  @Option(
      names = {"-w", "--write-out"},
      scope = ScopeType.INHERIT,
      description = "Output format: simple, json or table.")
  public String writeOut = "simple";

  @Option(
      names = "--hex",
      fallbackValue = "true",
      scope = ScopeType.INHERIT,
      description = "Print keys and values in hex; in the JSON of the member commands, the IDs.")
  public boolean hex;

  @Option(
      names = "--command-timeout",
      scope = ScopeType.INHERIT,
      defaultValue = "5s",
      description = "Timeout for short-running commands (default: ${DEFAULT-VALUE}).")
  String commandTimeout = "5s";

  @Option(
      names = "--dial-timeout",
      scope = ScopeType.INHERIT,
      defaultValue = "2s",
      description = "Timeout for establishing a connection (default: ${DEFAULT-VALUE}).")
  String dialTimeout = "2s";

  @Option(
      names = "--cacert",
      scope = ScopeType.INHERIT,
      description = "CA bundle for verifying server certificates.")
  String caCert = "";

  @Option(names = "--cert", scope = ScopeType.INHERIT, description = "TLS client certificate file.")
  String cert = "";

  @Option(names = "--key", scope = ScopeType.INHERIT, description = "TLS client private key file.")
  String key = "";

  @Option(
      names = "--insecure-skip-tls-verify",
      fallbackValue = "true",
      scope = ScopeType.INHERIT,
      description = "Skip server certificate verification (for testing only).")
  boolean insecureSkipTlsVerify;

  @Option(
      names = "--insecure-transport",
      fallbackValue = "true",
      scope = ScopeType.INHERIT,
      description = "If false, use TLS for endpoints without a scheme even without TLS files.")
  boolean insecureTransport = true;

  @Option(
      names = "--user",
      scope = ScopeType.INHERIT,
      description = "User for authentication, as NAME[:PASSWORD].")
  String user = "";

  @Option(
      names = "--password",
      scope = ScopeType.INHERIT,
      description = "Password for authentication, if not included in --user.")
  String password = "";

  @Option(
      names = "--password-file",
      scope = ScopeType.INHERIT,
      paramLabel = "FILE",
      description = "File that contains the password, in place of --password.")
  String passwordFile = "";

  @Option(
      names = "--auth-jwt-token",
      scope = ScopeType.INHERIT,
      description = "JWT for authentication, instead of --user.")
  String authToken = "";

  @Option(
      names = "--keepalive-time",
      scope = ScopeType.INHERIT,
      description = "Idle time before a keepalive ping, at least 10s (default: no pings).")
  String keepaliveTime = "0";

  @Option(
      names = "--keepalive-timeout",
      scope = ScopeType.INHERIT,
      description = "Timeout for the response to a keepalive ping (default: 6s).")
  String keepaliveTimeout = "6s";

  @Option(
      names = "--max-recv-bytes",
      scope = ScopeType.INHERIT,
      description = "Maximum size of a response (default: no limit).")
  int maxRecvBytes;

  @Option(
      names = {"-d", "--discovery-srv"},
      hidden = true,
      scope = ScopeType.INHERIT,
      description = "Domain whose SRV records list the endpoints.")
  String discoverySrv = "";

  @Option(
      names = "--discovery-srv-name",
      hidden = true,
      scope = ScopeType.INHERIT,
      description = "Suffix of the service name in the SRV records.")
  String discoverySrvName = "";

  @Option(
      names = "--insecure-discovery",
      fallbackValue = "true",
      hidden = true,
      scope = ScopeType.INHERIT,
      description = "If false, discovered endpoints need a certificate for the domain.")
  boolean insecureDiscovery = true;

  @Option(
      names = "--max-request-bytes",
      hidden = true,
      scope = ScopeType.INHERIT,
      description = "Ignored.")
  String ignoredValue = "";

  @Option(names = "--debug", hidden = true, scope = ScopeType.INHERIT, description = "Ignored.")
  boolean ignoredFlag;

  /** An option for a TLS file that was given with an empty value, or an empty string. */
  public String emptyTlsOption = "";

  /** Whether the program runs as etcdutl, and keeps to its output and exit codes. */
  public boolean etcdutl;

  /** Rejects the options with which a command might reach a cluster that the user did not mean. */
  void validateForConnection() {
    if (!emptyTlsOption.isEmpty()) {
      throw CommandException.badArguments(
          "empty string is passed to " + emptyTlsOption + " option");
    }
  }

  /** Returns the endpoints from {@code --discovery-srv}, or else as given. Blocks on DNS. */
  public String endpointList() {
    if (discoverySrv.isEmpty()) {
      return String.join(",", endpoints);
    }
    String suffix =
        (discoverySrvName.isEmpty() ? "" : "-" + discoverySrvName) + "._tcp." + discoverySrv;
    List<String> found = new ArrayList<>();
    String error = "no SRV records for _etcd-client-ssl" + suffix + " or _etcd-client" + suffix;
    for (String scheme : List.of("https", "http")) {
      try {
        String service = scheme.equals("https") ? "_etcd-client-ssl" : "_etcd-client";
        DnsRecords.services(scheme, service + suffix).forEach(url -> found.add(url.toString()));
      } catch (IOException e) {
        error = String.valueOf(e.getMessage());
      }
    }
    if (found.isEmpty()) {
      throw CommandException.failure(error + "; list the members in --endpoints");
    }
    found.removeIf(url -> !insecureDiscovery && url.startsWith("http:"));
    return String.join(",", found.isEmpty() ? endpoints : found);
  }

  Duration dialTimeout() {
    return GoFormat.parseDuration("--dial-timeout", dialTimeout);
  }

  public Duration commandTimeout() {
    return GoFormat.parseDuration("--command-timeout", commandTimeout);
  }

  boolean usesTls(ClientEndpoint endpoint) {
    boolean hasFiles = !(caCert.isEmpty() && cert.isEmpty() && key.isEmpty());
    return endpoint.tls()
        || (!endpoint.plaintext() && (hasFiles || !insecureTransport || insecureSkipTlsVerify));
  }

  /** Returns the user to authenticate, or null. */
  @Nullable String loginName() {
    if (user.isEmpty() || !authToken.isEmpty()) {
      return null;
    }
    int colon = user.indexOf(':');
    return colon < 0 || !password.isEmpty() ? user : user.substring(0, colon);
  }

  /** Returns the password. If none was given and there is a terminal, prompts for it once. */
  synchronized String userPassword() {
    if (password.isEmpty() && !passwordFile.isEmpty()) {
      try {
        Path file = Path.of(passwordFile);
        password = PasswordFile.decode(file, Files.readAllBytes(file));
      } catch (IOException e) {
        throw CommandException.badArguments("cannot read --password-file: " + e);
      }
    }
    Console console = password.isEmpty() && !user.contains(":") ? System.console() : null;
    char[] typed = console == null ? null : console.readPassword("Password: ");
    if (typed != null) {
      password = new String(typed);
    }
    int colon = user.indexOf(':');
    if (!password.isEmpty() || colon < 0) {
      return password;
    }
    return user.substring(colon + 1);
  }
}
