package io.tidemark.it.support;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfigReader;
import io.tidemark.server.Member;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Runs a member in this JVM, with the flags, ports and files of a process. It saves the start of a
 * JVM and runs code that is already compiled. It has no PID and takes no signals, and {@link
 * #destroy} is {@link Member#abort}. Its output has only the lines that the harness waits for; the
 * member logs with the rest of this JVM.
 *
 * <p>Thread-safe.
 */
final class EmbeddedProcess extends Process {
  private final Pipe output = Pipe.open();
  private final CompletableFuture<Void> destroyed = new CompletableFuture<>();
  private final CountDownLatch exited = new CountDownLatch(1);
  private volatile int exitValue = 1;

  EmbeddedProcess(MemberSpec spec) throws IOException {
    if (!spec.environment().equals(Map.of("TIDEMARK_JVM_FLAGS", MemberProcess.JVM_FLAGS))) {
      throw new IllegalArgumentException("only a process can have " + spec.environment());
    }
    Thread thread = new Thread(() -> run(spec), "it-embedded-" + spec.name());
    thread.setDaemon(true);
    thread.start();
  }

  private void run(MemberSpec spec) {
    PrintStream out = new PrintStream(Channels.newOutputStream(output.sink()), true, UTF_8);
    try {
      ConfigResult config =
          MemberConfigReader.read(spec.allFlags().toArray(String[]::new), Map.of());
      if (!(config instanceof ConfigResult.Valid valid)) {
        throw new IllegalArgumentException(config.toString());
      }
      Member member = Member.start(valid.config());
      try {
        var unused = member.ready().thenRun(() -> out.println(MemberProcess.READY_LINE));
        CompletableFuture.anyOf(destroyed, member.terminated()).join();
        exitValue = 0;
      } finally {
        member.abort();
      }
    } catch (IOException | RuntimeException e) {
      e.printStackTrace(out);
    } finally {
      out.close();
      exited.countDown();
    }
  }

  @Override
  public InputStream getInputStream() {
    return Channels.newInputStream(output.source());
  }

  @Override
  public InputStream getErrorStream() {
    return InputStream.nullInputStream();
  }

  @Override
  public OutputStream getOutputStream() {
    return OutputStream.nullOutputStream();
  }

  @Override
  public int waitFor() throws InterruptedException {
    exited.await();
    return exitValue;
  }

  @Override
  public boolean waitFor(long timeout, TimeUnit unit) throws InterruptedException {
    return exited.await(timeout, unit);
  }

  @Override
  public int exitValue() {
    if (exited.getCount() > 0) {
      throw new IllegalThreadStateException("the member is still running");
    }
    return exitValue;
  }

  @Override
  public void destroy() {
    destroyed.complete(null);
  }
}
