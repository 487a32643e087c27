// Says in the user's terms why something cannot be shown.

import { PERMISSION_DENIED } from "./api.js";
import { count } from "./format.js";
import { empty } from "./ui.js";

/** @param {number} revision */
export function compactedTitle(revision) {
  return `Revision ${count(revision)} has been compacted`;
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
  return empty(`Cannot load ${subject}`, failure.message);
}
