package io.tidemark.it.differential;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.tidemark.ctl.CtlMain;
import io.tidemark.ctl.ProgramName;
import io.tidemark.ctl.client.GlobalOptions;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Runs either etcd's {@code etcdutl} or Tidemark's.
 *
 * @param reference whether to run etcd's
 * @param directory an empty directory
 * @param snapshot a snapshot of etcd
 */
record ToolRunner(boolean reference, Path directory, Path snapshot) {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Log records, and the advice that follows a usage error. */
  private static final Pattern NOT_THE_ERROR =
      Pattern.compile(
          "(?m)^(\\{\"level\"|\\d{4}-\\d\\d-\\d\\dT).*\n|^\n?(Usage:|Did you mean|Run ')(?s:.*)");

  /** Runs a case, and returns its result without log records and without the directory. */
  Result run(ToolCase toolCase) {
    String[] args = toolCase.words().stream().skip(1).map(this::substitute).toArray(String[]::new);
    Result result =
        reference
            ? EtcdBinaries.etcdutl(args).run(TIMEOUT)
            : assertTimeoutPreemptively(TIMEOUT, () -> runInThisJvm(args));
    return new Result(
        result.exitCode(),
        result.out(),
        NOT_THE_ERROR.matcher(result.err()).replaceAll("").replace(directory.toString(), "$DIR"));
  }

  private static Result runInThisJvm(String[] args) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    CliContext context =
        new CliContext(
            new GlobalOptions(),
            InputStream.nullInputStream(),
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8));
    int exitCode = CtlMain.run(ProgramName.ETCDUTL, args, Map.of(), context);
    return new Result(exitCode, out.toString(UTF_8), err.toString(UTF_8));
  }

  private String substitute(String word) {
    return word.replace("$DIR", directory.toString())
        .replace("$SNAPSHOT", snapshot.toString())
        .replace("$TEXT", Product.repositoryRoot().resolve("LICENSE").toString());
  }
}
