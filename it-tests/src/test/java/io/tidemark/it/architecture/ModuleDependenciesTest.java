package io.tidemark.it.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.simpleName;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/** Enforces the module dependency graph in ARCHITECTURE.md. */
@AnalyzeClasses(packages = "io.tidemark", importOptions = MainClassesImportOption.class)
@ArchTag("slow")
final class ModuleDependenciesTest {
  @ArchTest static final ArchRule API_DEPENDENCIES = dependsOnlyOn("api");

  @ArchTest static final ArchRule COMMON_DEPENDENCIES = dependsOnlyOn("common");

  @ArchTest static final ArchRule CHECKER_DEPENDENCIES = dependsOnlyOn("checker", "api");

  @ArchTest static final ArchRule VALUES_DEPENDENCIES = dependsOnlyOn("values");

  @ArchTest static final ArchRule CLUSTER_CONFIG_DEPENDENCIES = dependsOnlyOn("clusterconfig");

  @ArchTest
  static final ArchRule MVCC_DEPENDENCIES =
      dependsOnlyOn("mvcc", "api.mvccpb", "api.errors", "common");

  @ArchTest
  static final ArchRule WATCH_DEPENDENCIES =
      dependsOnlyOn("watch", "mvcc", "api.mvccpb", "api.errors", "common");

  @ArchTest
  static final ArchRule STATE_MACHINE_DEPENDENCIES =
      dependsOnlyOn("statemachine", "mvcc", "api", "common");

  /** The replicated log knows no key, lease, watch or user. */
  @ArchTest
  static final ArchRule RAFT_CORE_DEPENDENCIES =
      dependsOnlyOn(
          "raftcore",
          "clusterconfig.tls",
          "clusterconfig.types",
          "clusterconfig.model",
          "api.peerpb",
          "common");

  @ArchTest
  static final ArchRule RAFT_CORE_USES_ONLY_THE_MESSAGES_OF_THE_LOG =
      noClasses()
          .that(resideInAPackage("io.tidemark.raftcore.."))
          .should()
          .dependOnClassesThat(
              resideInAPackage("io.tidemark.api..")
                  .and(
                      not(
                          nameMatching(
                              ".*\\.peerpb\\.(Forward|ReadIndex|Reverse)(Request|Response).*"))));

  @ArchTest
  static final ArchRule MEMBER_DEPENDENCIES =
      dependsOnlyOn(
          "member", "raftcore", "statemachine", "watch", "clusterconfig", "mvcc", "api", "common");

  @ArchTest
  static final ArchRule BACKUP_DEPENDENCIES =
      dependsOnlyOn(
          "backup", "member", "raftcore", "statemachine", "clusterconfig", "mvcc", "api", "common");

  @ArchTest
  static final ArchRule BACKUP_S3_DEPENDENCIES =
      dependsOnlyOn("backups3", "backup.storage", "clusterconfig.tls");

  @ArchTest
  static final ArchRule STANDBY_DEPENDENCIES =
      dependsOnlyOn(
          "standby",
          "backup",
          "member",
          "raftcore",
          "statemachine",
          "watch.history",
          "clusterconfig",
          "mvcc",
          "api",
          "common");

  @ArchTest
  static final ArchRule SERVER_DEPENDENCIES =
      dependsOnlyOn(
          "server",
          "standby",
          "values",
          "backup",
          "member",
          "raftcore",
          "statemachine",
          "watch",
          "clusterconfig",
          "mvcc",
          "api",
          "common");

  /** As in etcd's {@code v3rpc}, each service takes only the interface or component it needs. */
  @ArchTest
  static final ArchRule ONLY_THE_ASSEMBLY_AND_THE_TEST_KIT_KNOW_RAFT_MEMBER =
      noClasses()
          .that(not(resideInAPackage("io.tidemark.testkit..")))
          .and(
              not(
                  nameMatching(
                      "io\\.tidemark\\.(member\\.RaftMember|server\\.(Member|\\w+Wiring))(\\$.*)?")))
          .should()
          .dependOnClassesThat(nameMatching("io\\.tidemark\\.member\\.RaftMember"));

  @ArchTest
  static final ArchRule CTL_DEPENDENCIES =
      dependsOnlyOn(
          "ctl",
          "values",
          "api",
          "common",
          "backup",
          "member.datadir",
          "standby.cluster",
          "statemachine.cluster",
          "clusterconfig",
          "mvcc.model");

  @ArchTest
  static final ArchRule TESTKIT_DEPENDENCIES =
      dependsOnlyOn(
          "testkit", "server", "backup", "member", "statemachine", "clusterconfig", "api");

  /** The client libraries also work with etcd, so they use nothing of the server. */
  @ArchTest static final ArchRule JETCD_CACHE_DEPENDENCIES = dependsOnlyOn("jetcd");

  @ArchTest static final ArchRule STARTER_DEPENDENCIES = dependsOnlyOn("spring", "jetcd");

  @ArchTest
  static final ArchRule ONLY_SPRING_PACKAGES_USE_SPRING =
      noClasses()
          .that(not(resideInAnyPackage("io.tidemark.spring..", "io.tidemark.testkit.spring..")))
          .should()
          .dependOnClassesThat(resideInAPackage("org.springframework.."));

  @ArchTest
  static final ArchRule TOOLS_DEPENDENCIES =
      dependsOnlyOn("tools", "api", "common", "checker", "testkit", "backup", "clusterconfig");

  @ArchTest
  static final ArchRule ONLY_MVCC_USES_ROCKSDB = libraryUsedOnlyBy("mvcc", "org.rocksdb..");

  @ArchTest
  static final ArchRule ONLY_RAFT_CORE_USES_RATIS =
      libraryUsedOnlyBy("raftcore", "org.apache.ratis..");

  @ArchTest
  static final ArchRule ONLY_BACKUP_S3_USES_THE_AWS_SDK =
      libraryUsedOnlyBy("backups3", "software.amazon..");

  @ArchTest
  static final ArchRule CORE_DOES_NOT_USE_GRPC_OR_NETTY =
      noClasses()
          .that(
              resideInAnyPackage(
                  "io.tidemark.mvcc..",
                  "io.tidemark.watch..",
                  "io.tidemark.statemachine..",
                  "io.tidemark.backup..",
                  "io.tidemark.clusterconfig..",
                  "io.tidemark.api.errors.."))
          .or(
              resideInAPackage("io.tidemark.common..")
                  .and(not(resideInAPackage("io.tidemark.common.net"))))
          .should()
          .dependOnClassesThat(
              resideInAnyPackage("io.grpc..", "io.netty..", "io.tidemark.common.net"))
          .allowEmptyShould(true);

  @ArchTest
  static final ArchRule ONLY_THE_UPPER_LAYERS_USE_DROPWIZARD =
      noClasses()
          .that(
              not(
                  resideInAnyPackage(
                      "io.tidemark.[raftcore|member|standby|server]..",
                      "io.tidemark.common.[metrics|net]")))
          .should()
          .dependOnClassesThat(resideInAnyPackage("com.codahale..", "io.tidemark.common.metrics"))
          .because("lower-level modules must expose metrics through plain counters or listeners")
          .allowEmptyShould(true);

  /** These packages are public only so that the module's other packages can use them. */
  @ArchTest
  static final ArchRule MVCC_INTERNALS_STAY_IN_MVCC =
      noClasses()
          .that(not(resideInAPackage("io.tidemark.mvcc..")))
          .should()
          .dependOnClassesThat(
              resideInAPackage("io.tidemark.mvcc.[schema|rocksdb|count|read|txn]")
                  .and(not(simpleName("RocksDbLibrary")))
                  // These two are the arguments and the result of ReadView.scan.
                  .and(not(simpleName("EarlierWrites")))
                  .and(not(simpleName("RangeScan"))));

  @ArchTest
  static final ArchRule RAFT_CORE_INTERNALS_STAY_IN_RAFT_CORE =
      noClasses()
          .that(not(resideInAPackage("io.tidemark.raftcore..")))
          .should()
          .dependOnClassesThat(resideInAPackage("io.tidemark.raftcore.[ratis|election].."))
          .because("ReplicatedLog is the only way into a running log");

  @ArchTest
  static final ArchRule NO_CYCLES =
      slices().matching("io.tidemark.(**)").should().beFreeOfCycles().allowEmptyShould(true);

  private static ArchRule dependsOnlyOn(String module, String... dependencies) {
    String[] allowed = new String[dependencies.length + 1];
    allowed[0] = "io.tidemark." + module + "..";
    for (int i = 0; i < dependencies.length; i++) {
      allowed[i + 1] = "io.tidemark." + dependencies[i] + "..";
    }
    return noClasses()
        .that(resideInAPackage("io.tidemark." + module + ".."))
        .should()
        .dependOnClassesThat(
            resideInAPackage("io.tidemark..").and(not(resideInAnyPackage(allowed))))
        .because("module " + module + " may depend only on " + String.join(", ", allowed))
        .allowEmptyShould(true);
  }

  private static ArchRule libraryUsedOnlyBy(String module, String library) {
    return noClasses()
        .that(not(resideInAPackage("io.tidemark." + module + "..")))
        .should()
        .dependOnClassesThat(resideInAPackage(library))
        .because(library + " is an implementation detail of " + module)
        .allowEmptyShould(true);
  }
}
