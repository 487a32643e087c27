// Polls the status of all members and the health of the serving member once per second.

import { call, health, isFence, metrics } from "./api.js";
import { formatTime, hex } from "./format.js";
import { GRACE_MS, Poller } from "./poller.js";
import { parse } from "./prometheus.js";

const POLL_MS = 1000;
const MAX_LAG_SAMPLES = 120;
const MAX_EVENTS = 50;
const STALE_MS = 1000;
const ALARM_METRIC = "etcd_debugging_server_alarms";

export class Cluster {
  /** onChange() runs after each poll. */
  constructor(onChange) {
    this.members = [];
    this.self = null;
    this.id = null;
    this.events = [];
    this.lags = new Map();
    this.syncedAt = 0;
    this.memberPoller = new Poller(POLL_MS, async (timeout) => this.applyResponse(await call("/console/api/members", { outline: this.anonymous }, timeout())), onChange);
    this.healthPoller = new Poller(POLL_MS, (timeout) => this.checkHealth(timeout()), onChange);
  }

  /**
   * Resolves after the first attempt to list the members. If the user is anonymous, it asks only
   * for the outline, which tells why a login fails.
   */
  start(anonymous = false) {
    this.anonymous = anonymous;
    this.lags.clear();
    this.healthPoller.start();
    return this.memberPoller.start();
  }

  stop() {
    this.healthPoller.stop();
    this.memberPoller.stop();
  }

  async checkHealth(signal) {
    const startedAt = Date.now();
    const { alarms, error } = await health(signal);
    this.health = { alarms: alarms.includes("CORRUPT") ? await listAlarms(signal) : alarms, error };
    if (!this.health.error) this.syncedAt = startedAt;
  }

  /**
   * Returns the freshness of data that was read from the serving member's own store at updatedAt. A
   * member without a quorum still serves such reads, so the data is no newer than its last
   * linearizable read.
   */
  localFreshness(updatedAt, failure) {
    const oldest = Math.min(updatedAt, this.syncedAt);
    const unconfirmed = this.loading ? "this standby is loading a snapshot of its source" : "the member cannot confirm that it has the latest writes";
    const cause = failure ?? this.healthPoller.failure ?? (this.health?.error ? new Error(unconfirmed) : null);
    return { updatedAt: oldest, failure: cause, stale: cause !== null || Date.now() - oldest > POLL_MS + GRACE_MS };
  }

  /** Whether the serving member is a standby without a complete copy. Known without a login. */
  get loading() {
    return Boolean(this.health?.error?.includes("this standby is loading"));
  }

  /** Whether a standby of this cluster has fenced it. Known without a login. */
  get fenced() {
    return Boolean(this.localMember()?.fenced || this.health?.alarms.includes("FENCE"));
  }

  /**
   * Returns the cluster's status as a standby, or as a former one, or else null. The leader copies
   * and guards the source, so only its status is complete.
   */
  standby() {
    return this.leader()?.standby ?? this.localMember()?.standby ?? null;
  }

  /** Whether the cluster is a standby that has not been promoted. */
  get isStandby() {
    return (this.standby()?.state ?? "promoted") !== "promoted";
  }

  applyResponse(response) {
    // After a restore, the revisions and events that the views hold are those of another history.
    this.timeline ??= response.timeline;
    if (response.timeline && response.timeline !== this.timeline) location.reload();
    this.self = response.header.member_id;
    this.id = response.header.cluster_id;
    this.members = parseMembers(response);
    this.outline = Boolean(response.outline);
    if (this.outline) return;
    this.lastLocalMember = this.localMember() ?? this.lastLocalMember;
    const highestCommit = Math.max(0, ...this.members.map((member) => member.commit ?? 0));
    for (const member of this.members) {
      member.lag = member.reachable ? Math.max(0, lagTarget(member, highestCommit) - member.applied) : null;
      const lags = this.lags.get(member.id) ?? [];
      lags.push(member.lag);
      if (lags.length > MAX_LAG_SAMPLES) lags.shift();
      this.lags.set(member.id, lags);
    }
    this.recordChanges();
  }

  // Records the changes of leader, term and reachability since the previous poll.
  recordChanges() {
    const leader = this.leader()?.id ?? null;
    const term = Math.max(0, ...this.members.map((member) => member.term ?? 0));
    const unreachable = new Set(this.members.filter((member) => !member.reachable).map((member) => member.id));
    if (this.previous) {
      if (leader !== this.previous.leader) {
        this.addEvent(leader ? `${this.name(leader)} is leader at term ${term}` : `No leader at term ${term}`, leader ? "leader" : "bad");
      } else if (term !== this.previous.term) this.addEvent(`Term changed to ${term}`, "");
      for (const id of unreachable) if (!this.previous.unreachable.has(id)) this.addEvent(`${this.name(id)} is unreachable`, "bad");
      for (const id of this.previous.unreachable) if (!unreachable.has(id)) this.addEvent(`${this.name(id)} is reachable again`, "good");
    } else this.addEvent(leader ? `${this.name(leader)} is leader at term ${term}` : "No leader", leader ? "leader" : "bad");
    this.previous = { leader, term, unreachable };
  }

  addEvent(text, kind) {
    this.events.unshift({ at: formatTime(), text, kind });
    this.events.length = Math.min(this.events.length, MAX_EVENTS);
  }

  /**
   * Returns the leader according to the member with the highest term, or undefined if there is
   * none.
   */
  leader() {
    const withLeader = this.members.filter((member) => member.reachable && member.leader !== "0");
    const newest = withLeader.sort((a, b) => b.term - a.term)[0];
    return newest ? this.members.find((member) => member.id === newest.leader) : undefined;
  }

  name(id) {
    return this.members.find((member) => member.id === id)?.name ?? hex(id);
  }

  localMember() {
    return this.outline ? undefined : this.members.find((member) => member.id === this.self && member.reachable);
  }
}

// Returns the types of the active alarms, with "FENCE" for a standby's fence, which /health reports
// as CORRUPT. The metrics name each alarm's member, and need neither a login nor a quorum.
async function listAlarms(signal) {
  const samples = parse(await metrics(signal), new Set([ALARM_METRIC])).get(ALARM_METRIC) ?? [];
  const types = samples.filter(({ value }) => value === 1).map(({ labels }) => (isFence(labels.alarm_type, labels.server_id) ? "FENCE" : labels.alarm_type));
  return [...new Set(types)];
}

// Returns the index against which a member's lag is measured. Members are sampled at different
// times while the log grows, so this is the commit index that the member itself last received. If
// that value is stale or the member has no leader, it is the highest commit index in the cluster.
function lagTarget(member, highestCommit) {
  return member.leader !== "0" && member.age < STALE_MS ? Math.max(member.commit, member.leaderCommit) : highestCommit;
}

/** Returns the members of a response, sorted by name. */
export function parseMembers(response) {
  return (response.members ?? []).map((view) => parseMember(view, response.outline)).sort((a, b) => a.name.localeCompare(b.name));
}

// Converts one member of the response. Counters become numbers; 64-bit IDs stay strings to keep
// their precision.
function parseMember({ member, status, is_read_replica: readReplica = false, round_trip_micros: roundTrip = "0" }, outline) {
  const view = { id: member.ID, name: member.name || (outline ? hex(member.ID) : "(not started)"), urls: member.clientURLs ?? [], learner: Boolean(member.isLearner), readReplica, reachable: Boolean(status) };
  if (!status) return view;
  const number = (name) => Number(status[name] ?? 0);
  const watchers = status.watchers ?? {};
  return Object.assign(view, {
    roundTrip: Number(roundTrip) / 1000,
    leader: status.leader_id ?? "0",
    term: number("term"),
    commit: number("commit_index"),
    applied: number("applied_index"),
    leaderCommit: number("leader_commit_index"),
    age: number("leader_commit_age_millis"),
    version: status.version ?? "",
    featureLevel: number("feature_level"),
    maxFeatureLevel: number("max_feature_level"),
    revision: number("revision"),
    compacted: number("compact_revision"),
    bytes: number("db_size"),
    bytesInUse: number("db_size_in_use"),
    quota: number("quota_bytes"),
    clients: status.clients ?? [],
    standby: status.standby ? parseStandby(status.standby) : null,
    fenced: Boolean(status.fenced),
    backup: status.backup ? { revision: Number(status.backup.restorable_revision ?? 0), age: Number(status.backup.age_millis ?? 0) } : null,
    watchers: {
      streams: watchers.streams ?? 0,
      synced: watchers.synced ?? 0,
      unsynced: watchers.unsynced ?? 0,
      victims: watchers.victims ?? 0,
      queued: Number(watchers.queued_bytes ?? 0),
      pending: Number(watchers.pending_events ?? 0),
      events: Number(watchers.events ?? 0),
      dispatched: Number(watchers.dispatched_revision ?? 0),
      list: status.watcher_list,
    },
  });
}

function parseStandby({ source = "", state, source_revision: sourceRevision = 0, lag_revisions: revisions = 0, lag_millis: age = 0, error = "", promotion }) {
  return { source: source.replaceAll(",", ", "), state, sourceRevision: Number(sourceRevision), revisions: Number(revisions), age: Number(age), error, promotion: promotion ? parsePromotion(promotion) : null };
}

function parsePromotion({ revision = 0, time_millis: time = 0, forced = false, rehearsal = false, source_state: sourceState = "" }) {
  return { revision: Number(revision), time: Number(time), forced, rehearsal, sourceState };
}
