package io.tidemark.ctl.command.history;

import com.google.protobuf.ByteString;
import io.tidemark.api.tidemarkpb.ChangesRequest;
import io.tidemark.ctl.cli.ArgumentBytes;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.cli.KeyRangeArgument;
import io.tidemark.ctl.cli.TimeArgument;
import io.tidemark.mvcc.model.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options that select changes. What {@code history} lists with them, {@code revert} undoes. */
final class ChangeSelection {
  @Parameters(
      paramLabel = "KEY",
      arity = "0..1",
      description = "The key; optional with --revision.")
  @Nullable String key;

  @Option(names = "--prefix", description = "Select all keys with this prefix.")
  boolean prefix;

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description = "Only the changes after this time: RFC 3339, or a duration ago such as 10m.")
  @Nullable String since;

  @Option(names = "--until", paramLabel = "TIME", description = "Only the changes up to this time.")
  @Nullable String until;

  @Option(
      names = "--from-revision",
      paramLabel = "REVISION",
      description = "Only the changes of this revision and later ones.")
  @Nullable Long fromRevision;

  @Option(
      names = "--until-revision",
      paramLabel = "REVISION",
      description = "Only the changes of this revision and earlier ones.")
  @Nullable Long untilRevision;

  @Option(
      names = "--revision",
      paramLabel = "REVISION",
      description = "Only the changes of this revision.")
  @Nullable Long revision;

  @Option(names = "--by", paramLabel = "USER", description = "Only the changes of this user.")
  @Nullable String user;

  @Option(
      names = "--exclude",
      paramLabel = "PREFIX",
      description = "With --prefix, leave out the keys with this prefix. May be repeated.")
  List<String> excluded = new ArrayList<>();

  @Option(
      names = "--match",
      paramLabel = "REGEX",
      description = "Only the keys that contain a match of this regular expression.")
  @Nullable Pattern pattern;

  @Option(names = "--deleted", description = "Only the keys that no longer exist.")
  boolean deleted;

  /** Throws a {@link CommandException} if the options contradict each other. */
  void validate() {
    if (key == null && (prefix || revision == null)) {
      throw CommandException.badArguments("give a key, or a prefix with --prefix");
    }
    if (isSingleKey() && !excluded.isEmpty()) {
      throw CommandException.badArguments("--exclude needs --prefix");
    }
    if (Stream.of(revision, fromRevision, untilRevision).anyMatch(r -> r != null && r <= 0)) {
      throw CommandException.badArguments("a revision must be positive");
    }
    if (countGiven(revision, fromRevision, since) > 1) {
      throw CommandException.badArguments(
          "give only one of --revision, --from-revision and --since");
    }
    if (countGiven(revision, untilRevision, until) > 1) {
      throw CommandException.badArguments(
          "give only one of --revision, --until-revision and --until");
    }
    if (firstRevision() > lastRevision()
        || (since != null
            && until != null
            && TimeArgument.parse(since).isAfter(TimeArgument.parse(until)))) {
      throw CommandException.badArguments(
          "the changes would end before they begin; swap the two bounds");
    }
  }

  static long countGiven(@Nullable Object... options) {
    return Stream.of(options).filter(Objects::nonNull).count();
  }

  boolean isSingleKey() {
    return key != null && !prefix;
  }

  KeyRange range() {
    return KeyRangeArgument.of(key == null ? "" : key, "", !isSingleKey(), false);
  }

  /** Returns the first revision that the options name, or 0. */
  long firstRevision() {
    return revision != null ? revision : Objects.requireNonNullElse(fromRevision, 0L);
  }

  /** Returns the last revision that the options name, or the maximum. */
  long lastRevision() {
    return revision != null ? revision : Objects.requireNonNullElse(untilRevision, Long.MAX_VALUE);
  }

  /** Returns the options that leave out keys or users, as text; empty if there are none. */
  String describeFilters() {
    return (user == null ? "" : " --by " + GoFormat.quote(user))
        + excluded.stream()
            .sorted()
            .map(p -> " --exclude " + GoFormat.quote(p))
            .collect(Collectors.joining())
        + (pattern == null ? "" : " --match " + GoFormat.quote(pattern.pattern()))
        + (deleted ? " --deleted" : "");
  }

  /** Returns a request with all that the member can select, apart from the span. */
  ChangesRequest.Builder toRequest() {
    ChangesRequest.Builder request =
        ChangesRequest.newBuilder()
            .setKey(range().key())
            .setRangeEnd(range().rangeEnd())
            .setOnlyDeletedKeys(deleted);
    excluded.forEach(text -> request.addExcludedPrefixes(ArgumentBytes.encode(text)));
    return user == null ? request : request.setUser(user);
  }

  /** Applies {@code --match}, which runs here so that no pattern can occupy a member. */
  boolean matches(ByteString changedKey) {
    return pattern == null || pattern.matcher(changedKey.toStringUtf8()).find();
  }

  /** Applies the filters to a key for which no member has done so. */
  boolean includes(KeyRevert change) {
    return matches(change.key())
        && (!deleted || change.current() == null)
        && excluded.stream().noneMatch(text -> change.key().startsWith(ArgumentBytes.encode(text)));
  }
}
