package io.tidemark.clusterconfig.model;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The point in an archive from which a new cluster starts.
 *
 * @param url the archive, as in {@link BackupConfig}
 * @param keyFile the decryption keys, or null
 * @param timeline the ID of a timeline in the archive
 * @param revision the last revision to restore
 */
public record RestoreConfig(String url, @Nullable Path keyFile, String timeline, long revision) {}
