package io.tidemark.raftcore.election;

import io.tidemark.common.log.LogPosition;
import io.tidemark.raftcore.ConfState;
import java.util.List;

/**
 * What a member knows at the time of an event. Replication changes it too, so it is an input.
 *
 * @param vote the member voted for in this term, or {@link Election#NONE}
 * @param leader the leader, which may be this member, or {@link Election#NONE}
 * @param lastEntry that of the log, or of a snapshot that has replaced it
 * @param applied the configuration of the state machine; {@link ConfState#NONE} before its first
 *     entry, and while it loads a snapshot
 * @param unapplied the configurations of the later entries, committed or not, oldest first
 */
public record LocalState(
    long term,
    long vote,
    long leader,
    LogPosition lastEntry,
    ConfState applied,
    List<ConfState> unapplied) {}
