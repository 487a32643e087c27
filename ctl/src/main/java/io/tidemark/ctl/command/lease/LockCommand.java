package io.tidemark.ctl.command.lease;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.api.v3lockpb.LockResponse;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.Printer;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code lock NAME [COMMAND ARGUMENT...]} command. Holds the lock until interrupted, or while
 * the given command runs. The lock key is attached to a lease, so the lock is released within the
 * TTL if this process dies.
 */
@Command(
    name = "lock",
    description = "Acquire a lock and hold it until interrupted, or while a command runs.")
public final class LockCommand extends CliCommand implements Callable<Integer> {

  @Parameters(arity = "0..*", paramLabel = "NAME [COMMAND]", hideParamSyntax = true)
  List<String> args = List.of();

  @Option(
      names = "--ttl",
      description = "Session TTL in seconds; the lock is released this long after its holder dies.")
  long ttl = 10;

  @Override
  public Integer call() throws InterruptedException {
    if (args.isEmpty()) {
      throw CommandException.badArguments(
          "lock takes a lock name argument and an optional command to execute");
    }
    Printer printer = context().printer();
    try (ClusterConnection connection = context().connect();
        LeaseSession lease = LeaseSession.grant(connection, ttl)) {
      LockResponse lockResponse =
          connection.callWithRetry(
              lease::isAlive,
              () ->
                  LockGrpc.newBlockingStub(connection.channel())
                      .lock(
                          LockRequest.newBuilder()
                              .setName(ByteString.copyFromUtf8(args.get(0)))
                              .setLease(lease.id())
                              .build()));
      RangeResponse key =
          connection.callWithRetry(
              lease::isAlive,
              () ->
                  connection
                      .kv()
                      .range(RangeRequest.newBuilder().setKey(lockResponse.getKey()).build()));
      if (key.getKvsCount() == 0) {
        throw CommandException.failure("lock lost on init");
      }
      if (args.size() > 1) {
        return runProgram(lease, lockResponse, key.getKvs(0).getCreateRevision());
      }
      printer.holder(key);
      out().flush();
      lease.awaitLoss();
      throw CommandException.failure("session expired");
    }
  }

  private int runProgram(LeaseSession lease, LockResponse lockResponse, long revision)
      throws InterruptedException {
    ProcessBuilder builder = CliContext.childProcess(args.subList(1, args.size()));
    builder.environment().put("ETCD_LOCK_KEY", lockResponse.getKey().toStringUtf8());
    builder.environment().put("ETCD_LOCK_REV", Long.toString(revision));
    try {
      int status = lease.startProcess(builder).waitFor();
      if (status != 0) {
        throw new CommandException(status, "exit status " + status);
      }
      return 0;
    } catch (IOException e) {
      throw CommandException.failure(String.valueOf(e.getMessage()));
    }
  }
}
