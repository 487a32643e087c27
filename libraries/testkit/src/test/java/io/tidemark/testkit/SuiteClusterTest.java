package io.tidemark.testkit;

import static io.tidemark.testkit.StringKvClient.write;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Runs test classes in a JUnit session of their own. */
@Timeout(120)
@Tag("slow")
class SuiteClusterTest {
  private static final List<TidemarkCluster> SEEN = new CopyOnWriteArrayList<>();

  static class LeavesFaults {
    @RegisterExtension
    static final TidemarkClusterExtension tidemark =
        TidemarkClusterExtension.forSuite(TidemarkCluster.builder());

    @Test
    void run() throws Exception {
      SEEN.add(tidemark.cluster());
      write(tidemark.cluster().member(0), "k", "1");
      tidemark.cluster().kill();
      tidemark.cluster().member(0).pause();
    }
  }

  static class Closes {
    @RegisterExtension
    final TidemarkClusterExtension tidemark =
        TidemarkClusterExtension.forSuite(TidemarkCluster.builder().withNodes(1));

    @Test
    void run() throws Exception {
      SEEN.add(tidemark.cluster());
      write(tidemark.cluster().member(0), "k", "2");
      tidemark.cluster().close();
    }
  }

  static class ChangesMembers {
    @RegisterExtension
    static final TidemarkClusterExtension tidemark =
        TidemarkClusterExtension.forSuite(TidemarkCluster.builder());

    @Test
    void run() {
      SEEN.add(tidemark.cluster());
      tidemark.cluster().createMember();
    }
  }

  static class HasOtherSettings {
    @RegisterExtension
    static final TidemarkClusterExtension tidemark =
        TidemarkClusterExtension.forSuite(TidemarkCluster.builder().withPrefix("other"));

    @Test
    void run() {
      SEEN.add(tidemark.cluster());
    }
  }

  @Test
  void classesWithEqualSettingsShareAClusterUntilTheSessionEnds() {
    SEEN.clear();
    try (LauncherSession session = LauncherFactory.openSession()) {
      for (Class<?> type :
          List.of(
              LeavesFaults.class,
              HasOtherSettings.class,
              Closes.class,
              ChangesMembers.class,
              LeavesFaults.class)) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        session
            .getLauncher()
            .execute(
                LauncherDiscoveryRequestBuilder.request()
                    .selectors(DiscoverySelectors.selectClass(type))
                    .build(),
                listener);
        assertEquals(
            List.of(),
            listener.getSummary().getFailures().stream()
                .map(failure -> failure.getException())
                .toList());
      }
      assertEquals(List.of(0, 1, 0, 3, 4), SEEN.stream().map(SEEN::indexOf).toList());
      assertFalse(SEEN.get(4).isClosed());
    }
    assertTrue(SEEN.stream().allMatch(TidemarkCluster::isClosed));
  }
}
