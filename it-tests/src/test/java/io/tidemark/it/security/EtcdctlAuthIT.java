package io.tidemark.it.security;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Differential test of etcdctl's user, role and auth commands. Exit codes, output and errors must
 * be the same for etcd and for Tidemark, whose members are used round-robin.
 */
@Tag("security")
@RequiresEtcd37
class EtcdctlAuthIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** The commands, in the form {@code [user:password]|arguments[<stdin]}. */
  private static final List<String> SCRIPT =
      List.of(
          "|auth enable", // fails, but etcdctl creates the root role as a side effect
          "|user add root:r",
          "|user add root:x",
          "|user add --new-user-password=x ",
          "|user add nopw --no-password",
          "|user add alice:a",
          "|user add bob:b",
          "|role add root",
          "|role add readers",
          "|role add readers",
          "|role add writers",
          "|user grant-role root root",
          "|user grant-role root root",
          "|user grant-role ghost readers",
          "|user grant-role alice ghost",
          "|user grant-role alice readers",
          "|user grant-role alice writers",
          "|user revoke-role alice ghost",
          "|user revoke-role ghost readers",
          "|user get alice",
          "|user get alice --detail",
          "|user get ghost",
          "|user list",
          "|role grant-permission readers read a c",
          "|role grant-permission readers read x --from-key",
          "|role grant-permission writers readwrite b",
          "|role grant-permission writers write p --prefix",
          "|role grant-permission ghost read a",
          "|role revoke-permission readers zzz",
          "|role revoke-permission ghost a",
          "|role get readers",
          "|role get writers",
          "|role get ghost",
          "|role list",
          "|role delete ghost",
          "|user delete ghost",
          "alice:a|get a", // credentials are ignored while auth is disabled
          "|auth enable",
          "|auth enable",
          "|get a",
          "|put a 1",
          "|del a",
          "|user list",
          "alice:wrong|get a",
          "ghost:x|get a",
          "nopw:x|get a",
          "alice:a|auth enable",
          "alice:a|auth disable",
          "alice:a|put a 1",
          "alice:a|put b 1",
          "alice:a|put b 2 --prev-kv",
          "alice:a|put p1 1",
          "alice:a|put p1 1 --prev-kv",
          "alice:a|get a",
          "alice:a|get b",
          "alice:a|get a c",
          "alice:a|get a d",
          "alice:a|get x --from-key",
          "alice:a|get w --from-key",
          "alice:a|get --prefix a",
          "alice:a|get b --consistency=s",
          "alice:a|get c --consistency=s",
          "alice:a|del b --prev-kv",
          "alice:a|del p --prefix",
          "alice:a|del p --prefix --prev-kv",
          "alice:a|del a",
          "bob:b|get a",
          "alice:a|user get alice",
          "alice:a|user get bob",
          "alice:a|user list",
          "alice:a|role get readers",
          "alice:a|role get root",
          "alice:a|role list",
          "alice:a|user add carol:c",
          "alice:a|role add more",
          "alice:a|user grant-role alice root",
          "root:r|put z 1",
          "root:r|get z",
          "root:r|user delete root",
          "root:r|role delete root",
          "root:r|user revoke-role root root",
          "root:r|role revoke-permission readers a c",
          "alice:a|get a",
          "root:r|role delete readers",
          "root:r|user get alice",
          "root:r|user revoke-role alice writers",
          "alice:a|put b 1",
          "root:r|user passwd alice --interactive=false<new\n",
          "alice:a|get b",
          "alice:new|get b",
          "root:r|user delete alice",
          "alice:new|get b",
          "root:r|auth disable",
          "|put a 2",
          "|get a",
          "root:r|get a",
          "|auth disable");

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @Test
  void authCommandsMatchEtcd() {
    ProcessCluster tidemark = clustersExtension.startEmbedded(clusterSpec(3, Product.TIDEMARK));
    ProcessCluster etcd = clustersExtension.start(clusterSpec(1, Product.ETCD));
    for (int i = 0; i < SCRIPT.size(); i++) {
      String line = SCRIPT.get(i);
      String expected = normalizedOutput(run(etcd.endpoint(0), line));
      Result actual = run(tidemark.endpoint(i % 3), line);
      assertEquals(expected, normalizedOutput(actual), () -> line + ": " + actual.describe());
    }
  }

  private static ClusterSpec clusterSpec(int members, Product product) {
    return ClusterSpec.of(members, product).flags("--bcrypt-cost=4");
  }

  private static Result run(String endpoint, String line) {
    int bar = line.indexOf('|');
    int input = line.indexOf('<');
    String args = line.substring(bar + 1, input < 0 ? line.length() : input);
    ExternalCommand externalCommand =
        EtcdBinaries.etcdctl("--endpoints=" + endpoint)
            .withInput(input < 0 ? "" : line.substring(input + 1));
    if (bar > 0) {
      externalCommand = externalCommand.withArgs("--user=" + line.substring(0, bar));
    }
    return externalCommand.withArgs(args.split(" ", -1)).run(TIMEOUT);
  }

  /**
   * Returns the exit code and output without etcdctl's JSON log lines, which contain timestamps and
   * addresses.
   */
  private static String normalizedOutput(Result result) {
    String errors =
        result
            .err()
            .lines()
            .filter(line -> !line.startsWith("{"))
            .collect(Collectors.joining("\n"));
    return result.exitCode() + "\n" + result.out() + errors;
  }
}
