package io.tidemark.ctl.command.history;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.api.tidemarkpb.ChangesCursor;
import io.tidemark.api.tidemarkpb.ChangesRequest;
import io.tidemark.api.tidemarkpb.HistoryRequest;
import io.tidemark.api.tidemarkpb.HistoryResponse;
import io.tidemark.api.tidemarkpb.KeyVersion;
import io.tidemark.ctl.client.ClusterConnection;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the changes that a {@link ChangeSelection} lists, and finds what returns each key to its
 * state before the first of them. Holds a hash of each key. Used once; blocks.
 */
final class SelectedChanges {
  private final ClusterConnection connection;
  private final ChangeSelection selection;
  private final long readRevision;
  private final Set<HashCode> seen = new HashSet<>();

  /**
   * Creates a reader.
   *
   * @param readRevision the revision whose state the revert replaces
   */
  SelectedChanges(ClusterConnection connection, ChangeSelection selection, long readRevision) {
    this.connection = connection;
    this.selection = selection;
    this.readRevision = readRevision;
  }

  /**
   * Visits the keys that differ from their earlier state, for the revisions from {@code first} to
   * {@code last}.
   *
   * @param changedSince with {@code --revision}, receives the keys that have a later change instead
   */
  void forEach(
      long first, long last, Consumer<KeyRevert> visitor, Consumer<ByteString> changedSince) {
    if (first > last) {
      return;
    }
    ChangesRequest request =
        selection
            .toRequest()
            .setValues(true)
            .setLinearizable(true)
            .setCursor(ChangesCursor.newBuilder().setRevision(first).setLastRevision(last))
            .build();
    HistoryClient.forEachPage(
        connection,
        request,
        page -> {
          if (page.getCompactRevision() > 0) {
            throw compacted();
          }
          for (KeyVersion change : page.getChangesList()) {
            ByteString key = change.getKv().getKey();
            if (selection.matches(key) && seen.add(hash(key))) {
              undo(change, visitor, changedSince);
            }
          }
          return true;
        });
  }

  /** Returns whether {@link #forEach} has met a change of a key. */
  boolean hasListed(ByteString key) {
    return seen.contains(hash(key));
  }

  private void undo(
      KeyVersion change, Consumer<KeyRevert> visitor, Consumer<ByteString> changedSince) {
    ByteString key = change.getKv().getKey();
    // At the compact revision, the changes are left but the versions before them are not.
    if (!change.hasPrevKv() && change.getKv().getVersion() != 1) {
      throw compacted();
    }
    KeyValue target = change.hasPrevKv() ? change.getPrevKv() : null;
    KeyVersion latest = change.getSuperseded() ? latestVersion(key) : change;
    KeyValue current = latest == null || latest.getDeleted() ? null : latest.getKv();
    // A key that was deleted only after the revert began is not selected.
    if (KeyRevert.isSame(current, target) || (selection.deleted && current != null)) {
      return;
    }
    if (selection.revision != null
        && (latest == null || latest.getRevision() > change.getRevision())) {
      changedSince.accept(key);
    } else {
      visitor.accept(new KeyRevert(key, current, target));
    }
  }

  private @Nullable KeyVersion latestVersion(ByteString key) {
    HistoryRequest request =
        HistoryRequest.newBuilder()
            .setKey(key)
            .setBefore(readRevision + 1)
            .setLimit(1)
            .setLinearizable(true)
            .build();
    HistoryResponse response = HistoryClient.call(connection, stub -> stub.history(request));
    if (response.getCompactRevision() > readRevision) {
      throw compacted();
    }
    return response.getVersionsCount() == 0 ? null : response.getVersions(0);
  }

  private static HashCode hash(ByteString key) {
    return Hashing.sha256().hashBytes(key.asReadOnlyByteBuffer());
  }

  private static RuntimeException compacted() {
    return Status.OUT_OF_RANGE.withDescription(EtcdError.COMPACTED.message()).asRuntimeException();
  }
}
