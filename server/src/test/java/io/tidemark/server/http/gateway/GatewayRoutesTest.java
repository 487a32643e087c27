package io.tidemark.server.http.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3lockpb.LockGrpc;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class GatewayRoutesTest {
  private final Map<String, GatewayRoute> gatewayRoutes = GatewayRoutes.ETCD;

  /** The exception is RangeStream, which etcd's gateway does not expose either. */
  @Test
  void everyMethodHasAPath() {
    Set<String> expected =
        Stream.of(
                KVGrpc.getServiceDescriptor(),
                WatchGrpc.getServiceDescriptor(),
                LeaseGrpc.getServiceDescriptor(),
                ClusterGrpc.getServiceDescriptor(),
                MaintenanceGrpc.getServiceDescriptor(),
                AuthGrpc.getServiceDescriptor(),
                LockGrpc.getServiceDescriptor(),
                ElectionGrpc.getServiceDescriptor())
            .map(ServiceDescriptor::getMethods)
            .flatMap(methods -> methods.stream().map(MethodDescriptor::getFullMethodName))
            .collect(Collectors.toCollection(TreeSet::new));
    expected.remove(KVGrpc.getRangeStreamMethod().getFullMethodName());
    Set<String> routed =
        gatewayRoutes.values().stream()
            .map(GatewayRoute::method)
            .collect(Collectors.toCollection(TreeSet::new));
    assertEquals(expected, routed);
  }

  @Test
  void everyMethodOfTheConsoleHasAPathOfItsOwn() {
    Set<String> expected = new TreeSet<>();
    ConsoleGrpc.getServiceDescriptor()
        .getMethods()
        .forEach(method -> expected.add(method.getFullMethodName()));
    Set<String> routed = new TreeSet<>();
    GatewayRoutes.CONSOLE.values().forEach(gatewayRoute -> routed.add(gatewayRoute.method()));
    assertEquals(expected, routed);
  }

  /** Three lease RPCs are also served under their legacy paths. */
  @Test
  void onlyLeasesHaveTwoPaths() {
    Set<String> second =
        gatewayRoutes.keySet().stream()
            .filter(path -> path.startsWith("kv/lease/"))
            .collect(Collectors.toCollection(TreeSet::new));
    assertEquals(Set.of("kv/lease/leases", "kv/lease/revoke", "kv/lease/timetolive"), second);
    long methods = gatewayRoutes.values().stream().map(GatewayRoute::method).distinct().count();
    assertEquals(gatewayRoutes.size(), methods + second.size());
  }
}
