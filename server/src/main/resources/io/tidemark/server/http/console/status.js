// Decides what the header says: whether the cluster accepts writes, and if not, why and what to do.

export const ALARMS = {
  CORRUPT: "The members' data differs, so writes to keys are rejected. Remove the member that the Alarms view names, run \"tidemarkctl alarm disarm\", and add the member again with an empty data directory.",
  NOSPACE: "The database has reached its storage quota, so puts and lease grants are rejected. Delete keys and compact, or raise --quota-backend-bytes. The leader then disarms an alarm that the quota has raised; for any other, run \"tidemarkctl alarm disarm\".",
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
  if (healthPoller.stale || health.error) return ["bad", ...(quorumAdvice ? [`No writes through ${self}: no quorum`, quorumAdvice] : outage(cluster, self))];
  const alarms = health.alarms.toSorted();
  if (alarms.length) return ["bad", `Writes rejected: ${alarms.join(" and ")} alarm`, alarms.map((alarm) => ALARMS[alarm]).join(" ")];
  if (memberPoller.stale || cluster.outline) return ["warn", "The state of the members is unknown", memberPoller.failure?.message];
  if (quorumAdvice) return ["warn", "The quorum is in doubt", quorumAdvice];
  const missing = members.filter((member) => !member.reachable || member.leader === "0");
  if (missing.length) return ["warn", "Accepts writes", `Unreachable or without a leader: ${names(missing)}. Check the process and the peer network of each before another member fails.`];
  return ["good", "Accepts writes"];
}

function outage(cluster, self) {
  if (!cluster.healthPoller.stale && cluster.health.error === "RAFT NO LEADER") {
    return [`No writes through ${self}: it has no leader`, "An election takes a few seconds. If this lasts, check that a majority of the members is running, and read their logs."];
  }
  return [`No writes through ${self}: requests stall`, `The health check failed (${cluster.healthPoller.failure?.message ?? cluster.health.error}). Check the disks, the load and the peer network of ${self} and the leader.`];
}
