package io.tidemark.it.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.origin;
import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.CanBeAnnotated.Predicates.annotatedWith;
import static com.tngtech.archunit.core.domain.properties.HasName.AndFullName.Predicates.fullNameMatching;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import io.netty.handler.ssl.SslContextBuilder;
import java.net.InetSocketAddress;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Checks that all packages are {@code @NullMarked} and that production code avoids forbidden APIs.
 */
@AnalyzeClasses(packages = "io.tidemark", importOptions = MainClassesImportOption.class)
@ArchTag("slow")
final class CodingRulesTest {
  private static final String RATIS = "org.apache.ratis..";
  private static final String HTTP2 = "io.tidemark.server.transport.http2";
  private static final String PEER_TRANSPORT = "io.tidemark.raftcore.transport";
  private static final String WORKAROUND = "io.tidemark.raftcore.ratis.workaround";
  private static final String TOOLS = "io.tidemark.tools..";
  private static final String BEFORE_LOGGING =
      "io[.]tidemark[.]server[.]Main[$]Launcher[.](launch|configureAndRun)[(].*";
  private static final String LISTED = "docs/internals/library-internals.md must list each use";

  @ArchTest
  static final ArchRule PACKAGES_ARE_NULL_MARKED =
      classes().that(MainClassesImportOption.HANDWRITTEN).should(resideInANullMarkedPackage());

  @ArchTest
  static final ArchRule NO_SLEEPING =
      noClasses()
          .should()
          .callMethodWhere(target(name("sleep")).and(target(owner(assignableTo(Thread.class)))))
          .orShould()
          .callMethodWhere(target(name("sleep")).and(target(owner(assignableTo(TimeUnit.class)))))
          .because("code must wait on a condition instead of sleeping");

  @ArchTest
  static final ArchRule SERVER_TLS_CONTEXTS_COME_FROM_THE_ACCEPTOR =
      noClasses()
          .should()
          .callMethodWhere(
              target(name("forServer")).and(target(owner(assignableTo(SslContextBuilder.class)))))
          .because("it loads Bouncy Castle's provider, which delays the start; use TlsAcceptor");

  @ArchTest
  static final ArchRule ONLY_MAIN_EXITS_THE_JVM =
      noClasses()
          .that()
          .resideOutsideOfPackages("io.tidemark.ctl..", TOOLS)
          .and()
          .haveNameNotMatching("io[.]tidemark[.]server[.](Main|ProcessExit)")
          .should()
          .callMethod(System.class, "exit", int.class)
          .orShould()
          .callMethod(Runtime.class, "halt", int.class)
          .orShould()
          .callMethod(Runtime.class, "addShutdownHook", Thread.class)
          .orShould()
          .callMethod(System.class, "setProperty", String.class, String.class)
          .because("members can be embedded in another application's JVM");

  /** {@code Main} creates the shutdown hook, which is not a daemon thread. */
  @ArchTest
  static final ArchRule THREADS_COME_FROM_ONE_FACTORY =
      noClasses()
          .that()
          .resideInAnyPackage(
              "io.tidemark.[mvcc|watch|statemachine|raftcore|member|standby|server]..")
          .and()
          .doNotHaveFullyQualifiedName("io.tidemark.server.Main")
          .should()
          .callConstructorWhere(target(owner(assignableTo(Thread.class))))
          .because("DaemonThreads creates the threads of a member");

  /**
   * {@code PeerNameResolver} and the users of {@code EtcdChannel} have threads of their own; the
   * other exceptions run during the start.
   */
  @ArchTest
  static final ArchRule A_RUNNING_MEMBER_LOOKS_UP_NAMES_IN_ONE_PLACE =
      noClasses()
          .that()
          .resideInAnyPackage(
              "io.tidemark.[mvcc|watch|statemachine|raftcore|member|standby|server]..")
          .and()
          .haveNameNotMatching(
              ".*[.](PeerNameResolver|BootstrapServer|InitialClusterClient|EtcdChannel|PeerServer|StorageOpener"
                  + "|TransportServer|WarmUp)([$].*)?")
          .should()
          .callMethodWhere(
              target(nameMatching("get((All)?ByName|(Canonical)?HostName|LocalHost)"))
                  .and(target(owner(resideInAPackage("java.net")))))
          .orShould()
          .callConstructor(InetSocketAddress.class, String.class, int.class)
          .because("a DNS lookup must not block the timer, an event loop or the apply thread");

  /** Two methods of {@code Main} print the help and the errors that precede the logging setup. */
  @ArchTest
  static final ArchRule STANDARD_STREAMS_ARE_WRITTEN_THROUGH_A_QUEUE =
      noClasses()
          .that()
          .resideInAnyPackage(
              "io.tidemark.[mvcc|watch|statemachine|raftcore|member|standby|server]..")
          .and()
          .haveNameNotMatching(".*[.](LoggingConfigurator|AuditLogFile)")
          .should()
          .accessFieldWhere(
              target(nameMatching("out|err"))
                  .and(target(owner(equivalentTo(System.class))))
                  .and(not(origin(fullNameMatching(BEFORE_LOGGING)))))
          .orShould()
          .callMethodWhere(
              target(fullNameMatching(".*[.]printStackTrace[(][)]"))
                  .and(target(owner(assignableTo(Throwable.class)))))
          .because("they block on a stalled disk or a full pipe");

  @ArchTest
  static final ArchRule NO_UNBOUNDED_QUEUES =
      noClasses()
          .should()
          .callConstructor(LinkedBlockingQueue.class)
          .orShould()
          .callConstructor(LinkedBlockingDeque.class)
          .because("every queue must have a bound and an overflow policy");

  @ArchTest
  static final ArchRule RATIS_READ_INDEX_IS_NOT_USED =
      noClasses()
          .should()
          .callMethodWhere(
              target(name("readIndexAsync")).and(target(owner(resideInAPackage(RATIS)))))
          .because(
              "it allows stale reads during a partition; use the ReadIndex implementation in"
                  + " raft-core");

  @ArchTest
  static final ArchRule RATIS_LINEARIZABLE_OPTION_IS_NOT_USED =
      noClasses()
          .should()
          .accessFieldWhere(
              target(name("LINEARIZABLE")).and(target(owner(resideInAPackage(RATIS)))))
          .because(
              "it allows stale reads during a partition; use the ReadIndex implementation in"
                  + " raft-core");

  @ArchTest
  static final ArchRule RATIS_LEADER_LEASE_IS_NOT_USED =
      noClasses()
          .should()
          .callMethodWhere(
              target(nameMatching("(?i).*leaderlease.*"))
                  .and(target(owner(resideInAPackage(RATIS)))))
          .because("a partitioned leader keeps its lease and serves stale reads");

  @ArchTest
  static final ArchRule ELECTIONS_ARE_A_FUNCTION_OF_THEIR_EVENTS =
      noClasses()
          .that()
          .resideInAPackage("io.tidemark.raftcore.election")
          .should()
          .dependOnClassesThat(
              resideInAnyPackage("..ratis..", "io.grpc..", "java.util.concurrent..", "java.io..")
                  .or(
                      nameMatching(
                          "java[.].*[.](System|Thread|Clock|Instant|(Splittable)?Random)")))
          .because("a simulation must be able to repeat every step");

  @ArchTest
  static final ArchRule A_STANDBY_DECIDES_WITHOUT_A_CLOCK_OR_A_THREAD =
      noClasses()
          .that()
          .resideInAPackage("io.tidemark.standby.[cluster|copy|promotion]")
          .should()
          .callMethodWhere(
              target(nameMatching("nanoTime|currentTimeMillis"))
                  .and(target(owner(equivalentTo(System.class)))))
          .orShould()
          .dependOnClassesThat(nameMatching("java[.].*(Random|Executor|Future)"))
          .because("a simulation must be able to repeat every step");

  @ArchTest
  static final ArchRule RATIS_INTERNALS_ARE_REACHED_ONLY_BY_WORKAROUNDS =
      noClasses()
          .that()
          .resideInAPackage("io.tidemark.[raftcore|member]..")
          .and()
          .resideOutsideOfPackage(WORKAROUND)
          .should()
          .dependOnClassesThat(
              resideInAnyPackage("java.lang.reflect", "sun.misc")
                  .or(name("java.lang.invoke.MethodHandles"))
                  .or(nameMatching(".*\\.grpc\\.InternalConfigurator.*")))
          .because("an upgrade of Ratis must find all access to its internals in one package");

  @ArchTest
  static final ArchRule GRPC_AND_NETTY_INTERNALS_ARE_IN_ONE_PACKAGE_PER_MODULE =
      noClasses()
          .that()
          .resideOutsideOfPackages(HTTP2, PEER_TRANSPORT, TOOLS)
          .should()
          .dependOnClassesThat(
              resideInAnyPackage("io.grpc..internal..", "io.netty..internal..")
                  .or(annotatedWith("io.grpc.Internal")))
          .orShould()
          .callMethodWhere(target(annotatedWith("io.grpc.Internal")))
          .orShould()
          .dependOnClassesThat(assignableTo("io.netty.handler.codec.http2.Http2ConnectionHandler"))
          .because(LISTED);

  @ArchTest
  static final ArchRule NETTYS_TRANSPORT_INTERFACE_HAS_FEW_USERS =
      noClasses()
          .that()
          .haveNameNotMatching(".*[.]flow[.](ClientConnection|ConnectionLimiter)")
          .should()
          .callMethodWhere(
              target(name("unsafe")).and(target(owner(resideInAPackage("io.netty..")))))
          .because(LISTED);

  @ArchTest
  static final ArchRule REFLECTION_IS_LISTED =
      noClasses()
          .that(MainClassesImportOption.HANDWRITTEN)
          .and()
          .resideOutsideOfPackages(HTTP2, WORKAROUND, TOOLS)
          .and()
          .haveNameNotMatching(
              ".*[.](server[.]ProcessExit|ctl[.]Terminals|TidemarkCluster)([$].*)?")
          .should()
          .dependOnClassesThat(resideInAnyPackage("java.lang.reflect", "sun.."))
          .because(LISTED);

  private static ArchCondition<JavaClass> resideInANullMarkedPackage() {
    return new ArchCondition<>("reside in a package whose package-info is @NullMarked") {
      @Override
      public void check(JavaClass item, ConditionEvents events) {
        if (!item.getPackage().isAnnotatedWith(NullMarked.class)) {
          events.add(SimpleConditionEvent.violated(item, item.getName() + " does not"));
        }
      }
    };
  }
}
