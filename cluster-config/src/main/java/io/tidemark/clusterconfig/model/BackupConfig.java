package io.tidemark.clusterconfig.model;

import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Settings of the continuous backup.
 *
 * @param url the archive: a directory, or a URL such as {@code s3://bucket/prefix}
 * @param keyFile the encryption keys; null to store the objects unencrypted
 * @param interval the time between two uploads of the log
 * @param snapshotInterval the time between two snapshots
 * @param retention how far back the archive stays restorable
 */
public record BackupConfig(
    String url,
    @Nullable Path keyFile,
    Duration interval,
    Duration snapshotInterval,
    Duration retention) {}
