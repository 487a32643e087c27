package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.model.Password;
import io.tidemark.clusterconfig.model.StandbyConfig;
import io.tidemark.clusterconfig.types.Urls;
import java.net.URI;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the {@code --standby-*} flags. Records errors in the flag values. */
final class StandbyConfigReader {
  private StandbyConfigReader() {}

  /** Returns null unless {@code --standby-of} is set. */
  static @Nullable StandbyConfig read(FlagValues flags) {
    DependentFlags.STANDBY.rejectUnused(flags);
    if (!DependentFlags.STANDBY.isEnabled(flags)) {
      return null;
    }
    List<URI> urls = flags.urls("standby-of").stream().map(Urls::withoutCredentials).toList();
    if (isSet(flags, "standby-cert") != isSet(flags, "standby-key")) {
      flags.addError("both --standby-cert and --standby-key must be set");
    }
    if ((isSet(flags, "standby-cert") || isSet(flags, "standby-cacert"))
        && !urls.stream().allMatch(Urls::isTls)) {
      flags.addError("--standby-cacert and --standby-cert need https URLs in --standby-of");
    }
    Stream.of("root-password", "root-password-file", "restore-url")
        .filter(name -> isSet(flags, name))
        .forEach(name ->
            flags.addError(
                "--standby-of and --%s are mutually exclusive: a standby has the users and the keys of its source"
                    .formatted(name)));
    Password password = PasswordReader.read(flags, "standby-password");
    if (isSet(flags, "standby-user") != (password != null)) {
      flags.addError(
          "--standby-user needs --standby-password or --standby-password-file, and the reverse");
    }
    return new StandbyConfig(
        urls,
        flags.path("standby-cacert"),
        flags.path("standby-cert"),
        flags.path("standby-key"),
        flags.string("standby-user"),
        password);
  }

  private static boolean isSet(FlagValues flags, String name) {
    return !flags.string(name).isEmpty();
  }
}
