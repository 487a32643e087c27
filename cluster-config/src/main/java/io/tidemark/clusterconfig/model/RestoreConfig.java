package io.tidemark.clusterconfig.model;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The point in an archive from which a new cluster starts.
 *
 * @param url the archive, as in {@link BackupConfig}
 * @param keyFile the decryption keys, or null
 * @param timeline the ID of a timeline in the archive, or null for the only one
 * @param revision the revision to restore, or 0 for the latest state
 * @param bumpRevision how far, at least, the new cluster's revision exceeds all revisions in the
 *     archive
 */
public record RestoreConfig(
    String url,
    @Nullable Path keyFile,
    @Nullable String timeline,
    long revision,
    RevisionBump bumpRevision) {}
