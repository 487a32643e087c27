// Decides what the header says: whether the cluster accepts writes, and if not, why and what to do.

import { count, duration, formatDateTime } from "./format.js";

export const ALARMS = {
  FENCE: "A standby of this cluster is taking over or has taken over, so this cluster serves its clients no reads, watches, lease renewals or writes. Run \"tidemarkctl standby status\" on the standby. If it has been promoted, move the clients there and stop this cluster. If not, finish with \"tidemarkctl standby promote\", or lift the fence with \"tidemarkctl standby promote --abort\", both on the standby.",
  CORRUPT: "The members' data differs, so writes to keys are rejected. Remove the member that the Alarms view names, run \"tidemarkctl alarm disarm\", and add the member again with an empty data directory.",
  NOSPACE: "The database has reached its storage quota, so puts and lease grants are rejected. Delete keys and compact, or raise --quota-backend-bytes. The leader then disarms an alarm that the quota has raised; for any other, run \"tidemarkctl alarm disarm\".",
};

// The levels, from the least to the most urgent. "info" is a state that is as intended, but not the usual one.
const LEVELS = ["good", "info", "warn", "bad"];

const SOURCE_STATES = {
  fenced: "The source is fenced. Stop it, and then restart the members without --standby-of.",
  "not fenced": "The source is not fenced, so it may take writes that this cluster will lack. Stop it.",
  unreachable: "The leader cannot reach the source. Once that is stopped for good, restart the members without --standby-of.",
};

const names = (members) => members.map((member) => member.name).join(", ");

/** Returns [level, headline, advice]. Only recent and complete responses give the level "good". */
export function clusterStatus(cluster) {
  const { memberPoller, healthPoller, health } = cluster;
  const self = cluster.self ? cluster.name(cluster.self) : "this member";
  const members = memberPoller.stale ? [] : cluster.members;
  if (healthPoller.stale && !healthPoller.failure) return ["warn", `Waiting for ${self}`];
  if (healthPoller.stale && memberPoller.stale) {
    return ["bad", `State unknown: ${self} does not respond`, "The member that serves this console is stopped, frozen or unreachable from this browser. The others may still accept writes. Check its process, or open another member's console."];
  }
  const voters = members.filter((member) => !member.learner);
  const down = voters.filter((member) => !member.reachable);
  const quorumAdvice = down.length && 2 * down.length >= voters.length
    ? `${self} reaches only ${voters.length - down.length} of ${voters.length} voters. Start ${names(down)}, or repair the peer network; if they are running, their consoles show whether they accept writes. If they are lost for good, see "Recover from quorum loss" in the documentation.`
    : null;
  // The health check makes a linearizable read, which needs a quorum as a write does.
  if (healthPoller.stale || (health.error && !cluster.loading)) return ["bad", ...(quorumAdvice ? [`No writes through ${self}: no quorum`, quorumAdvice] : outage(cluster, self))];
  if (cluster.fenced) return ["bad", "Fenced by its standby: serves no clients", ALARMS.FENCE];
  const alarms = health.alarms.toSorted();
  if (alarms.length) return ["bad", `Writes rejected: ${alarms.join(" and ")} alarm`, alarms.map((alarm) => ALARMS[alarm]).join(" ")];
  if (memberPoller.stale || cluster.outline) return ["warn", "The state of the members is unknown", memberPoller.failure?.message];
  if (quorumAdvice) return ["warn", "The quorum is in doubt", quorumAdvice];
  const { level = "good", headline = "Accepts writes" } = standbyStatus(cluster) ?? {};
  const missing = members.filter((member) => !member.reachable || member.leader === "0");
  if (missing.length) return [worse(level, "warn"), headline, `Unreachable or without a leader: ${names(missing)}. Check the process and the peer network of each before another member fails.`];
  return [level, headline];
}

function worse(level, other) {
  return LEVELS.indexOf(level) > LEVELS.indexOf(other) ? level : other;
}

function outage(cluster, self) {
  if (!cluster.healthPoller.stale && cluster.health.error === "RAFT NO LEADER") {
    return [`No writes through ${self}: it has no leader`, "An election takes a few seconds. If this lasts, check that a majority of the members is running, and read their logs."];
  }
  return [`No writes through ${self}: requests stall`, `The health check failed (${cluster.healthPoller.failure?.message ?? cluster.health.error}). Check the disks, the load and the peer network of ${self} and the leader.`];
}

/**
 * Returns what every view says of a standby or of a promoted cluster, or null if there is nothing
 * to say. The error is a member's own words, which may quote the source.
 * @param {import("./cluster.js").Cluster} cluster
 * @returns {{level: string, headline?: string, text: string, error?: string} | null}
 */
export function standbyStatus(cluster) {
  const standby = cluster.memberPoller.stale ? null : cluster.standby();
  if (!standby) return null;
  if (standby.state === "promoted") return promotedStatus(cluster, standby);
  const intro = `This cluster is a standby of ${standby.source}, and takes no writes.`;
  // The errors of a fenced standby only repeat the notice about its fence.
  if (cluster.fenced) return { level: "info", text: `${intro} It copies nothing while it is fenced.` };
  const [level, state, text] = copyStatus(cluster, standby);
  // These two states have an error that the text has put in plain words.
  const error = ["disconnected", "promoting"].includes(standby.state) ? "" : standby.error;
  return { level: error ? "bad" : level, headline: `Standby, no writes: ${state}`, text: `${intro} ${text}`, error };
}

/** Says how far a member is behind the source. That is unknown until the source has responded. */
export function describeLag({ state, sourceRevision, revisions, age }) {
  if (!sourceRevision || state === "halted") return "an unknown number of revisions behind";
  if (state === "disconnected") return `out of date by up to ${duration(age)}`;
  return `${count(revisions)} ${revisions === 1 ? "revision" : "revisions"} and ${age < 10_000 ? `${(age / 1000).toFixed(1)} s` : duration(age)} behind`;
}

// Returns [level, state, text].
function copyStatus(cluster, standby) {
  const lag = `It is ${describeLag(standby)}.`;
  switch (standby.state) {
    case "following": {
      const troubled = cluster.members.filter((member) => member.standby?.error);
      if (standby.error) return ["bad", "not ready to take over", `${lag} A promotion would not give a working cluster now.`];
      return troubled.length ? ["warn", "following", `${lag} The Members view shows an error of ${names(troubled)}, where linearizable reads may fail.`] : ["info", "following", lag];
    }
    case "loading":
      return ["warn", "loading", "It is loading a snapshot of the source, and cannot take over yet. Reads may fail until it has all keys."];
    case "catching up":
      return ["warn", "catching up", `${lag} Linearizable reads may fail until it has caught up.`];
    case "disconnected":
      return ["bad", ...disconnection(cluster, standby)];
    case "failing":
      return ["bad", "failing", `It fails to copy the source, and keeps trying. ${lag}`];
    case "halted":
      return ["bad", "halted", "It has stopped copying for good, and keeps the data that it has."];
    case "promoting":
      return ["bad", "promotion unfinished", "A promotion has begun, so the source may take no writes either. Unless it is still running, finish it with \"tidemarkctl standby promote\", or give the source its writes back with \"tidemarkctl standby promote --abort\", both on this cluster."];
    default: // a state of a later release
      return ["warn", standby.state, lag];
  }
}

function disconnection(cluster, { age, sourceRevision }) {
  const connected = cluster.members.filter((member) => ["following", "catching up", "loading"].includes(member.standby?.state));
  if (connected.length) {
    const cutOff = cluster.members.filter((member) => member.standby?.state === "disconnected");
    return ["cut off from the source", `The source responds to ${names(connected)}, but not to ${names(cutOff)}, so nothing is copied. Repair that connection, or move the leadership to a member that has one.`];
  }
  // A member counts from its own start, and from the oldest revision that it lacks.
  const silence = sourceRevision ? `The source does not respond, and the copy is out of date by up to ${duration(age)}.` : `The source has not responded since the member started, ${duration(age)} ago.`;
  const reads = cluster.loading ? "It stopped during the load of a snapshot, so reads fail." : "Linearizable reads fail, and these views show the copy.";
  const remedy = cluster.members.some((member) => member.revision > 1) || cluster.loading
    ? `${reads} Check the source and the network. If the source is lost for good, take over with "tidemarkctl standby promote --force", which gives up the writes that were not copied.`
    : "This standby has no key of it yet. Check the source, the network and --standby-of.";
  return ["source unreachable", `${silence} ${remedy}`];
}

/** Says when and how a cluster was promoted. */
export function describePromotion({ source, promotion }) {
  if (!promotion) return `This cluster was a standby of ${source}, and has been promoted.`;
  const { time, revision, forced, rehearsal } = promotion;
  const manner = [forced && " by force", rehearsal && " in a rehearsal"].filter(Boolean).join("");
  return `This cluster was promoted${manner} at ${formatDateTime(time)}, after it had copied ${source} up to revision ${count(revision)}.`;
}

function promotedStatus(cluster, standby) {
  const story = describePromotion(standby);
  const { forced, rehearsal, sourceState } = standby.promotion ?? {};
  // Only the members with --standby-of report an error, and the leader may have none.
  const error = standby.error || cluster.members.find((member) => member.standby?.state === "promoted" && member.standby.error)?.standby.error;
  if (error) return { level: "bad", headline: "Accepts writes, but its source is unsafe", text: sourceState ? `${story} The source is ${sourceState} now.` : story, error };
  if (rehearsal) return { level: "info", headline: "Accepts writes, as a rehearsal", text: `${story} That source is a standby itself, and the cluster that it copies still takes writes.` };
  // The leader no longer guards the source, so the promotion is only history.
  if (!sourceState) return null;
  if (forced && sourceState === "unreachable") {
    return { level: "warn", text: `${story} The leader cannot reach the source, which may still take writes. Make sure that it stays stopped, and then restart the members without --standby-of.` };
  }
  return { level: sourceState === "not fenced" ? "warn" : "good", text: `${story} ${SOURCE_STATES[sourceState] ?? `The source is ${sourceState}.`}` };
}
