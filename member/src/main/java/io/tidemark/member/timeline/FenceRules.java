package io.tidemark.member.timeline;

import io.tidemark.member.config.DirectoryIdentity;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;

/**
 * Decides whether a voter has fenced the local timeline with {@code --force-new-cluster}. The
 * forced member knows whether it voted, because the others may have missed its promotion. The
 * others know whether it was removed, because it may have missed that. See ADR 18.
 *
 * @param directory the identity of the local data directory
 * @param isVoter tests whether the local member knows a member ID as a voter
 * @param isRemoved tests whether it knows a member ID as removed
 */
public record FenceRules(
    DirectoryIdentity directory, LongPredicate isVoter, LongPredicate isRemoved) {
  /**
   * Returns a peer whose cluster has fenced the local timeline.
   *
   * @param upToDate whether the local member table is known to be current. If not, the table of
   *     another member can show that the forced member was removed.
   */
  public Optional<PeerView> findFence(List<PeerView> views, boolean upToDate) {
    return views.stream()
        .filter(
            view -> {
              long voter = fencedBy(view);
              return voter != DirectoryIdentity.NO_VOTER
                  && !isRemoved.test(voter)
                  && (upToDate || views.stream().noneMatch(other -> mayHaveRemoved(other, voter)));
            })
        .findFirst();
  }

  private long fencedBy(PeerView view) {
    DirectoryIdentity other = view.directory();
    long responder = view.response().getMemberId();
    // Release 0.2.0 forgot an ancestor when it was forced again, but it kept the directory's ID.
    boolean forgotten =
        other.ancestors().containsValue(DirectoryIdentity.UNKNOWN_MEMBER)
            && !other.timeline().equals(directory.timeline())
            && other.id() != 0
            && other.id() == directory.directoryOf(responder);
    long voter =
        other
            .ancestors()
            .getOrDefault(directory.timeline(), forgotten ? responder : DirectoryIdentity.NO_VOTER);
    if (voter != DirectoryIdentity.UNKNOWN_MEMBER) {
      return voter;
    }
    return isVoter.test(view.peer().id()) ? responder : DirectoryIdentity.NO_VOTER;
  }

  private boolean mayHaveRemoved(PeerView view, long id) {
    return view.timeline().equals(directory.timeline())
        && view.response().getMembersCount() > 0
        && view.response().getMembersList().stream().noneMatch(member -> member.getID() == id);
  }
}
