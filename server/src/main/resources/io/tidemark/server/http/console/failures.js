// Says in the user's terms why something cannot be shown.

import { isFenced, PERMISSION_DENIED } from "./api.js";
import { count } from "./format.js";
import { empty } from "./ui.js";

/** @param {number} revision */
export function compactedTitle(revision) {
  return `Revision ${count(revision)} has been compacted`;
}

/**
 * Returns the cause of a failure as a clause. The notices above the view give the remedy for a
 * fence and for a standby.
 * @param {Error} failure
 */
export function describeFailure(failure) {
  if (isFenced(failure)) return "a standby has fenced this cluster";
  const cause = /^etcdserver: this standby cannot serve a linearizable read: (.*)/s.exec(failure.message)?.[1];
  return cause ? `this standby cannot check its copy against its source (${cause})` : failure.message.replace(/^etcdserver: (?=this standby)/, "");
}

/**
 * @param {Error & {code?: number}} failure
 * @param {string} subject what was requested, such as "this key"
 * @param {number} [revision] the revision that was requested
 */
export function failureNotice(failure, subject, revision = 0) {
  if (failure.code === PERMISSION_DENIED) return empty("Permission denied", `Your roles do not allow you to read ${subject}.`);
  if (failure.message.includes("has been compacted")) return empty(compactedTitle(revision), "Select a later revision.");
  if (failure.message.includes("future revision")) return empty(`Revision ${count(revision)} does not exist yet`, "Select an earlier revision.");
  const cause = describeFailure(failure);
  return empty(`Cannot load ${subject}`, cause === failure.message ? cause : `${cause[0].toUpperCase()}${cause.slice(1)}.`);
}
