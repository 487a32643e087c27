package io.tidemark.member.bootstrap;

import io.tidemark.member.config.DirectoryIdentity;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;

/**
 * Decides whether a member has fenced the local timeline with {@code --force-new-cluster}. The
 * fence of a removed member does not count, and the others decide that, because it may have missed
 * its removal. See ADR 9.
 *
 * @param directory the identity of the local data directory
 * @param isRemoved tests whether the local member knows a member ID as removed
 */
record FenceRules(DirectoryIdentity directory, LongPredicate isRemoved) {
  /**
   * Returns a peer whose cluster has fenced the local timeline.
   *
   * @param upToDate whether the local member table is known to be current. If not, the table of
   *     another member can show that the forced member was removed.
   */
  Optional<PeerView> findFence(List<PeerView> views, boolean upToDate) {
    return views.stream()
        .filter(view -> {
          long forced =
              view.directory()
                  .ancestors()
                  .getOrDefault(directory.timeline(), DirectoryIdentity.NO_FENCE);
          return forced != DirectoryIdentity.NO_FENCE
              && !isRemoved.test(forced)
              && (upToDate || views.stream().noneMatch(other -> mayHaveRemoved(other, forced)));
        })
        .findFirst();
  }

  private boolean mayHaveRemoved(PeerView view, long id) {
    return view.timeline().equals(directory.timeline())
        && view.response().getMembersCount() > 0
        && view.response().getMembersList().stream().noneMatch(member -> member.getID() == id);
  }
}
