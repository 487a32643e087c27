package io.tidemark.it.deploy;

import static io.tidemark.it.deploy.Commands.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests what Helm and a real API server make of the chart. No controller and no pod runs. */
@Tag("operations")
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class HelmUpgradeIT {
  private static final String CHART = HelmRelease.CHART.toString();

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  @TempDir Path directory;

  @SuppressWarnings("NullAway.Init") // set by createNamespace()
  private ExternalCommand kubectl;

  @SuppressWarnings("NullAway.Init")
  private ExternalCommand helm;

  @SuppressWarnings("NullAway.Init")
  private KubeControlPlane controlPlane;

  @BeforeEach
  void createNamespace() throws IOException {
    controlPlane = new KubeControlPlane(clustersExtension, directory);
    kubectl = controlPlane.kubectl;
    helm = controlPlane.helm;
  }

  /**
   * The kinds of cert-manager and the Prometheus Operator are left out: their CRDs are not
   * installed.
   */
  @Test
  void acceptsTheObjectsUnderRestrictedPodSecurity() {
    for (String values :
        List.of(
            "replicas=0",
            "replicas=5,antiAffinity=preferred,tls.enabled=true,tls.serverSecret=a,tls.peerSecret=b,auth.rootPasswordSecret=c",
            "backup.url=s3://b,backup.keySecret=k,s3.credentialsSecret=s,restore.url=s3://b,restore.toRevision=2,restore.timeline=a1",
            "import.path=a,import.volume.persistentVolumeClaim.claimName=b",
            "recovery.pod=db-tidemark-1,recovery.id=1,networkPolicy.clientsFrom[0].podSelector.matchLabels.a=b")) {
      run(
          kubectl
              .withArgs(
                  "apply",
                  "--dry-run=server",
                  "--validate=strict",
                  "--warnings-as-errors",
                  "--filename=-")
              .withInput(run(helm.withArgs("template", "db", CHART, "--set=" + values))));
    }
  }

  @Test
  void keepsTheRecordAndThePeerSecret() throws IOException {
    run(helm.withArgs("install", "db", CHART, "--set=image.tag=wrong"));
    String secret = get("secret/db-tidemark-peer-generated", "data");
    run(upgrade("image.tag=right"));
    assertEquals("", get("configmap/db-tidemark", "data.formed"));
    run(asRecordJob("db-tidemark", "formed=existing", "members=3"));
    assertRejected("403", asRecordJob("db-tidemark-defaults", "a=b"));

    for (ExternalCommand change :
        List.of(
            upgrade("replicas=0"),
            upgrade("replicas=5"),
            helm.withArgs("rollback", "db", "1", "--no-hooks"))) {
      run(change);
      assertEquals("existing", get("configmap/db-tidemark", "data.formed"));
      assertEquals(secret, get("secret/db-tidemark-peer-generated", "data"));
    }
    assertRejected(
        "field is immutable",
        kubectl
            .withArgs("apply", "--dry-run=server", "--filename=-")
            .withInput(run(helm.withArgs("template", "db", CHART))));

    run(helm.withArgs("uninstall", "db"));
    assertRejected(
        "delete the secret", helm.withArgs("install", "db", CHART, "--set=clusterDomain=other"));
    run(helm.withArgs("install", "db", CHART));
    assertEquals("", get("configmap/db-tidemark", "data.formed"));
    assertEquals(secret, get("secret/db-tidemark-peer-generated", "data"));
  }

  @Test
  void rejectsUnsafeChanges() throws IOException {
    run(helm.withArgs("install", "db", CHART));
    run(asRecordJob("db-tidemark", "formed=existing", "members=3"));
    for (int replicas : List.of(0, 1, 3, 5)) {
      String upgrade = run(upgrade("replicas=" + replicas).withArgs("--dry-run=server"));
      assertEquals(replicas == 1, upgrade.contains("pre-upgrade"), upgrade);
    }
    assertRejected("would become", upgrade("clusterDomain=other"));
    assertRejected("would delete all data", upgrade("replicas=0,persistence.whenScaled=Delete"));
    assertRejected("must be one of", upgrade("recovery.pod=db-tidemark-3,recovery.id=1"));
    List<String> needAStop =
        List.of(
            "bootstrap=20261230", "recovery.pod=db-tidemark-1,recovery.id=1", "tls.peerSecret=a");
    needAStop.forEach(values -> assertRejected("replicas=0 first", upgrade(values)));

    run(upgrade("replicas=0"));
    assertRejected("set replicas=3 first", upgrade("replicas=1"));
    run(
        kubectl
            .withArgs("create", "--filename=-")
            .withInput(
                """
                {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-db-tidemark-2},
                 spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
                """));
    assertRejected(
        "data-db-tidemark-2 exists",
        upgrade("replicas=3,import.path=a,import.volume.persistentVolumeClaim.claimName=b"));
    run(upgrade("replicas=3," + String.join(",", needAStop)));
    // A reused number must not count as a new value.
    String pod = get("statefulset/db-tidemark", "spec.template");
    run(upgrade("replicas=5"));
    assertEquals(pod, get("statefulset/db-tidemark", "spec.template"));
  }

  private ExternalCommand upgrade(String values) {
    return helm.withArgs("upgrade", "db", CHART, "--reuse-values", "--set=" + values);
  }

  private String get(String object, String path) {
    return run(kubectl.withArgs("get", object, "--output=jsonpath={." + path + "}"));
  }

  /** Returns the command of the record job, with the token of its service account. */
  private ExternalCommand asRecordJob(String configMap, String... entries) throws IOException {
    return controlPlane
        .tidemarkctl("db-tidemark-record", "patch-configmap")
        .withArgs("apps/" + configMap)
        .withArgs(entries);
  }

  private static void assertRejected(String error, ExternalCommand command) {
    Result result = command.run(Commands.TIMEOUT);
    assertTrue(result.exitCode() == 1 && result.err().contains(error), result::describe);
  }
}
