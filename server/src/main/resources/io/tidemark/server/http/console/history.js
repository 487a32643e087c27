// The retained versions of one key, newest first, and the diff of the one at the selected revision.

import { amend } from "./address.js";
import { call, PERMISSION_DENIED } from "./api.js";
import { fromBase64, renderName, toBase64, utf8 } from "./bytes.js";
import { renderDiff } from "./diff.js";
import { compactedTitle, failureNotice } from "./failures.js";
import { count, formatDateTime, size } from "./format.js";
import { button, h, memo } from "./ui.js";

const PAGE_SIZE = 50;

// The list grows by itself to this many pages, to reach the selected version.
const MAX_AUTOMATIC_PAGES = 10;

/** Stands for a user whose name the caller may not learn. */
export function hiddenUser(label) {
  return h("em", { class: "muted", title: "Only a user who may write a key sees who changed it" }, label);
}

/** A version that has outlived a compaction is readable only from the compact revision on. */
export function selectVersion(revision, oldest) {
  amend({ rev: Math.max(revision, oldest) });
}

// scrollIntoView would also scroll the value out of the pane.
function scrollToVersion(row) {
  const list = row?.offsetParent;
  if (list) list.scrollTop = Math.min(row.offsetTop, Math.max(list.scrollTop, row.offsetTop + row.offsetHeight - list.clientHeight));
}

async function load(key, { before = 0, limit = PAGE_SIZE, pages = 1 }, signal) {
  const versions = [];
  let response;
  do {
    response = await call("/console/api/history", { key: toBase64(key), limit, before: String(versions.at(-1)?.revision ?? before) }, signal);
    versions.push(...(response.versions ?? []).map(parseVersion));
  } while (response.more && --pages > 0);
  return { versions, more: Boolean(response.more), compacted: Number(response.compact_revision ?? 0), revision: Number(response.header.revision) };
}

function parseVersion({ revision, deleted = false, kv, time_millis: time = 0, user = "", user_hidden: userHidden = false, lease_expired: leaseExpired = false }) {
  return { revision: Number(revision), deleted, time: Number(time), user, userHidden, leaseExpired, version: Number(kv?.version ?? 0), bytes: fromBase64(kv?.value).length };
}

/** Serves one key. */
export class HistoryView {
  pages = 1;

  constructor(queries, redraw) {
    Object.assign(this, { queries, redraw });
  }

  /** Returns the content, and the known revisions of the key's versions, newest first. */
  render(page, disclosure) {
    const { key, revision, oldest, edition, storeEdition } = page;
    const list = this.list(key, storeEdition);
    // The selected version may be far behind the end of the list.
    const around = { before: revision && revision + 1, limit: 2 };
    const selected = this.queries.ask(`version ${toBase64(key)}`, revision, (signal) => load(key, around, signal), { edition });
    if (!list.data) return { revisions: [], content: list.failure && list.failure.code !== PERMISSION_DENIED && failureNotice(list.failure, "the history") };
    const { versions, more, compacted } = list.data;
    const exists = !revision || (revision >= compacted && revision <= list.data.revision);
    const current = exists ? versions.find((version) => !revision || version.revision <= revision) : undefined;
    if (exists && !current && more && list.data.pages === this.pages && this.pages < MAX_AUTOMATIC_PAGES) this.showOlder();
    const revisions = [...new Set([...versions, ...(selected.data?.versions ?? [])].map((version) => version.revision))].sort((a, b) => b - a);
    const rows = versions.map((version, i) => memo(version.revision, [version === current, Boolean(versions[i + 1]), version.time, version.userHidden, oldest], () => row(version, versions[i + 1], version === current, oldest)));
    const end = more ? button("Older versions", "Load older versions", () => this.showOlder(), { class: "more" }) : h("p", { class: "muted" }, compacted > 0 ? `Compact revision: ${count(compacted)}.` : "No older versions.");
    const change = h("div", { class: "change", "aria-busy": String(selected.outdated) }, this.change(page, selected, disclosure));
    const split = h("div", { class: "split" }, h("div", {}, h("ol", { class: "versions" }, rows), end), change);
    return { revisions, content: versions.length > 0 && h("section", { class: "history", "aria-label": "History" }, h("h2", {}, "History"), split) };
  }

  list(key, edition) {
    const { pages } = this;
    return this.queries.ask(`versions ${toBase64(key)}`, null, async (signal) => ({ ...(await load(key, { pages }, signal)), pages }), { edition, extent: pages });
  }

  showOlder() {
    this.pages++;
    this.redraw();
  }

  change({ key, revision, oldest }, { data, failure, outdated }, disclosure) {
    const note = (text) => h("p", { class: "muted" }, text);
    if (!data || outdated) return failure ? failureNotice(failure, "this version") : note("Loading…");
    if (revision && revision < Math.max(oldest, data.compacted)) return note(`${compactedTitle(revision)}.`);
    if (revision > data.revision) return note(`Revision ${count(revision)} does not exist yet.`);
    const [version, before] = data.versions;
    if (!version) return note("The key did not exist at this revision.");
    const at = count(version.revision);
    const title = version.deleted ? `Deleted at revision ${at}` : version.version === 1 ? `Created at revision ${at}` : before ? `Revision ${count(before.revision)} to ${at}` : `Updated at revision ${at}`;
    return [h("h3", {}, title), renderDiff(this.queries, key, version.revision, disclosure)];
  }
}

function row({ revision, deleted, version, bytes, time, user, userHidden, leaseExpired }, before, current, oldest) {
  const isCreate = !deleted && version === 1;
  const kind = deleted ? "deleted" : isCreate ? "created" : "updated";
  const sizeDelta = !deleted && before && !before.deleted && !isCreate ? bytes - before.bytes : null;
  const writer = userHidden ? !leaseExpired && [", ", hiddenUser("user hidden")] : user !== "" && [" by ", renderName(utf8(user), 100)];
  return h(
    "li",
    {},
    h(
      "button",
      { type: "button", class: kind, "aria-current": current ? "true" : undefined, onclick: () => selectVersion(revision, oldest), ref: current ? scrollToVersion : null },
      h("b", {}, count(revision)),
      h("span", {}, kind),
      h("span", { class: "size" }, deleted ? "" : size(bytes)),
      h("span", { class: "size" }, sizeDelta ? `${sizeDelta > 0 ? "+" : "−"}${count(Math.abs(sizeDelta))} B` : ""),
      h("small", { class: "origin" }, time ? [formatDateTime(time), leaseExpired && ", lease expired", writer] : "time unknown"),
    ),
  );
}
