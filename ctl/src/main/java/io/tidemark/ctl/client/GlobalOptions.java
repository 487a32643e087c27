package io.tidemark.ctl.client;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The options that every command accepts, before or after the command name. */
public final class GlobalOptions {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = ScopeType.INHERIT,
      description = "Show this help.")
  boolean help;

  @Option(
      names = "--endpoints",
      defaultValue = "127.0.0.1:2379",
      scope = ScopeType.INHERIT,
      description = "Comma-separated client endpoints (default: ${DEFAULT-VALUE}).")
  public String endpoints = "127.0.0.1:2379";

  @Option(
      names = {"-w", "--write-out"},
      defaultValue = "simple",
      scope = ScopeType.INHERIT,
      description = "Output format: simple, fields, json or table.")
  public String writeOut = "simple";

  @Option(names = "--hex", scope = ScopeType.INHERIT, description = "Print keys and values in hex.")
  public boolean hex;

  @Option(
      names = "--command-timeout",
      defaultValue = "5s",
      scope = ScopeType.INHERIT,
      description = "Timeout for short-running commands (default: ${DEFAULT-VALUE}).")
  public String commandTimeout = "5s";

  @Option(
      names = "--dial-timeout",
      defaultValue = "2s",
      scope = ScopeType.INHERIT,
      description = "Timeout for establishing a connection (default: ${DEFAULT-VALUE}).")
  String dialTimeout = "2s";

  @Option(
      names = "--cacert",
      defaultValue = "",
      scope = ScopeType.INHERIT,
      description = "CA bundle for verifying server certificates.")
  String caCert = "";

  @Option(
      names = "--cert",
      defaultValue = "",
      scope = ScopeType.INHERIT,
      description = "TLS client certificate file.")
  String cert = "";

  @Option(
      names = "--key",
      defaultValue = "",
      scope = ScopeType.INHERIT,
      description = "TLS client private key file.")
  String key = "";

  @Option(
      names = "--insecure-skip-tls-verify",
      scope = ScopeType.INHERIT,
      description = "Skip server certificate verification (for testing only).")
  boolean insecureSkipTlsVerify;

  @Option(
      names = "--insecure-transport",
      scope = ScopeType.INHERIT,
      hidden = true,
      description = "Ignored; TLS is used for https:// endpoints and when TLS files are given.")
  boolean insecureTransport;

  @Option(
      names = "--user",
      defaultValue = "",
      scope = ScopeType.INHERIT,
      description = "User for authentication, as NAME[:PASSWORD].")
  String user = "";

  @Option(
      names = "--password",
      defaultValue = "",
      scope = ScopeType.INHERIT,
      description = "Password for authentication, if not included in --user.")
  String password = "";

  boolean usesTls(ClientEndpoint clientEndpoint) {
    return clientEndpoint.tls()
        || (!clientEndpoint.plaintext() && !(caCert.isEmpty() && cert.isEmpty() && key.isEmpty()));
  }

  /** Returns the user name, or null if none was given. */
  @Nullable String userName() {
    if (user.isEmpty()) {
      return null;
    }
    int colon = user.indexOf(':');
    return colon < 0 || !password.isEmpty() ? user : user.substring(0, colon);
  }

  String userPassword() {
    int colon = user.indexOf(':');
    if (!password.isEmpty() || colon < 0) {
      return password;
    }
    return user.substring(colon + 1);
  }
}
