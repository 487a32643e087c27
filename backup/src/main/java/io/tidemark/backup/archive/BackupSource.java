package io.tidemark.backup.archive;

import io.tidemark.member.monitor.StatusReporter;
import io.tidemark.member.read.LinearizableReads;
import io.tidemark.member.store.LocalStore;
import io.tidemark.raftcore.LogReader;

/**
 * The parts of a running member that the continuous backup reads.
 *
 * @param reads confirms that the member is still the leader
 * @param status supplies the member's timeline, and the term in which it is the leader
 */
public record BackupSource(
    LocalStore store, LogReader log, LinearizableReads reads, StatusReporter status) {}
