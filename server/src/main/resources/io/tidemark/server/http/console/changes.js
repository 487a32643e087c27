// The Changes view: what changed under a prefix in the last minutes, and who did it. A row opens its diff.

import { AddressError, amend, keyLink } from "./address.js";
import { call, LOW_PRIORITY, PERMISSION_DENIED, user as loggedInUser } from "./api.js";
import { formatInput, fromBase64, parseInput, prefixEnd, renderName, toBase64, utf8 } from "./bytes.js";
import { renderDiff } from "./diff.js";
import { failureNotice } from "./failures.js";
import { age, count, formatDateTime } from "./format.js";
import { hiddenUser } from "./history.js";
import { Queries } from "./queries.js";
import { editPrefix, empty, field, h, heading, memo, table, toolbar } from "./ui.js";

const PAGE_SIZE = 500;
const DEFAULT_MINUTES = 10;
const PERIODS = [[10, "Last 10 minutes"], [60, "Last hour"], [1440, "Last day"], [0, "All history"]];

// A page is named by its newest revision, "to", so that new writes do not shift it. One revision
// may fill several pages, so "skip" tells how many of its changes are on newer ones.
const NEWEST_PAGE = { to: null, skip: null, open: null };

function read(address) {
  const minutes = address.text("minutes") === null ? DEFAULT_MINUTES : address.number("minutes");
  if (address.number("skip") && !address.number("to")) throw new AddressError('Its parameter "skip" needs the parameter "to".');
  return { prefix: address.bytes("prefix"), excluded: address.allBytes("exclude"), user: address.text("user") ?? "", minutes, to: address.number("to"), skip: address.number("skip") };
}

// The member lists the oldest changes first, so this reads all up to the page and keeps the last.
async function load({ prefix, excluded, user, minutes, to, skip }, signal, report) {
  const body = { key: prefix.length ? toBase64(prefix) : "AA==", range_end: toBase64(prefixEnd(prefix)), excluded_prefixes: excluded.map(toBase64), user: user || undefined };
  // The times are those of the members' clocks, which may differ from the browser's.
  if (minutes) body.since_millis = String(Math.max(0, (await call("/console/api/revision-time", { revision: "1" }, signal)).now_millis - minutes * 60_000));
  let kept = [];
  let total = 0;
  let compacted = "";
  do {
    const page = await call("/console/api/changes", body, signal, LOW_PRIORITY);
    if (page.compact_revision) compacted = ` Those before ${page.oldest_time_millis ? formatDateTime(Number(page.oldest_time_millis)) : `revision ${count(page.compact_revision)}`} have been compacted.`;
    const changes = (page.changes ?? []).filter(({ revision }) => !to || Number(revision) <= to);
    total += changes.length;
    kept = kept.concat(changes).slice(-(PAGE_SIZE + skip));
    report(`Reading: ${count(total)} changes so far.`);
    body.cursor = to && Number(page.cursor?.revision) > to ? undefined : page.cursor;
  } while (body.cursor);
  kept.reverse();
  const skipped = kept.slice(0, skip).filter(({ revision }) => Number(revision) === to).length;
  const changes = kept.slice(skipped, skipped + PAGE_SIZE);
  const last = changes.at(-1)?.revision;
  const older = total - skipped > changes.length && { to: last, skip: kept.slice(0, skipped + changes.length).filter(({ revision }) => revision === last).length, open: null };
  return { changes, total: total - skipped, older, compacted, listedAt: Date.now() };
}

function summary({ changes, total, compacted, listedAt }, { to, user }) {
  const amount = `${total > changes.length ? `The newest ${changes.length} of ` : ""}${count(total)} ${to ? "older " : ""}${total === 1 ? "change" : "changes"}.`;
  const scope = user && loggedInUser() && loggedInUser() !== "root" ? " The user filter covers only the keys that you may write." : "";
  return `${amount}${compacted}${scope} Listed ${age(listedAt)} ago.`;
}

function denial(failure, { user }) {
  if (failure.code !== PERMISSION_DENIED || !user) return failureNotice(failure, "these changes");
  return empty("Permission denied", "You can filter by user only among keys that you may both read and write. Clear the user, or change the prefix.");
}

function changeRow({ revision, time_millis: time, user, user_hidden: userHidden, deleted, lease_expired: expired, kv }, open, onclick) {
  const kind = deleted ? "delete" : kv.version === "1" ? "create" : "update";
  return h(
    "tr",
    { class: "change-row", onclick },
    h("td", { class: "number" }, count(BigInt(revision))),
    h("td", {}, h("time", {}, time ? formatDateTime(Number(time)) : "unknown")),
    h("td", {}, user ? renderName(utf8(user), 100) : userHidden && !expired ? hiddenUser("hidden") : "–"),
    h("td", {}, h("span", { class: `pill ${kind}` }, expired ? "expire" : kind)),
    h("td", { class: "key" }, h("button", { type: "button", "aria-expanded": String(open) }, renderName(fromBase64(kv.key), 300))),
  );
}

export function create({ cluster, redraw }) {
  const queries = new Queries(redraw);
  const shownSecrets = new Set();

  function submit(fields) {
    const prefix = parseInput(fields.prefix.value);
    const minutes = Number(fields.minutes.value);
    const exclude = fields.excluded.value.split(" ").filter(Boolean).map(parseInput);
    queries.clear();
    amend({ prefix: prefix.length ? prefix : null, exclude, user: fields.user.value || null, minutes: minutes === DEFAULT_MINUTES ? null : minutes, ...NEWEST_PAGE });
  }

  function form({ prefix, excluded, user, minutes }) {
    const input = (name, value, placeholder) => field(value, { type: "search", class: "prefix", name, placeholder, "aria-label": placeholder });
    const periods = PERIODS.some(([length]) => length === minutes) ? PERIODS : [[minutes, `Last ${count(minutes)} min`], ...PERIODS];
    const options = periods.map(([length, label]) => h("option", { key: length, value: String(length) }, label));
    return toolbar(
      submit,
      input("prefix", formatInput(prefix), "Key prefix"),
      input("excluded", excluded.map((bytes) => formatInput(bytes).replaceAll(" ", "\\x20")).join(" "), "Leave out prefixes, separated by spaces"),
      input("user", user, "User"),
      h("select", { name: "minutes", "aria-label": "Period", value: String(minutes), onchange: (event) => event.target.form.requestSubmit() }, options),
      h("button", { type: "submit", class: "primary" }, "List"),
    );
  }

  function details(id, { revision, kv }) {
    const key = fromBase64(kv.key);
    const toggle = () => {
      if (!shownSecrets.delete(id)) shownSecrets.add(id);
      redraw();
    };
    const diff = renderDiff(queries, key, revision, { shown: shownSecrets.has(id), toggle });
    const link = h("a", { href: keyLink(key, revision) }, "Open the key at this revision");
    const obstacle = cluster.fenced ? "a fenced cluster" : cluster.isStandby && "a standby";
    const undo = obstacle ? `. It cannot be undone here, because ${obstacle} takes no writes.` : [", or undo the revision with ", h("code", {}, `tidemarkctl revert --revision ${revision}`)];
    const actions = h("p", { class: "muted" }, link, undo);
    return h("tr", { key: `details ${id}`, class: "details" }, h("td", { colspan: "5" }, diff, actions));
  }

  function rows(changes, opened) {
    for (const id of shownSecrets) if (!opened.includes(id)) shownSecrets.delete(id);
    return changes.flatMap((change) => {
      const id = `${change.revision}.${change.kv.key}`;
      const open = opened.includes(id);
      const toggle = () => amend({ open: open ? opened.filter((other) => other !== id) : [...opened, id] }, { replace: true });
      const row = memo(id, [change, opened.join()], () => changeRow(change, open, toggle));
      return open ? [row, details(id, change)] : [row];
    });
  }

  function render(address) {
    const filter = read(address);
    const { data, failure, progress } = queries.ask(`list ${JSON.stringify(filter)}`, null, (signal, report) => load(filter, signal, report));
    const pageLink = (className, label, page) => h("a", { class: className, href: address.with(page), onclick: () => scrollTo(0, 0) }, label);
    return h(
      "div",
      {},
      heading("Changes", "Who changed which key, newest first. Select a row to see its diff."),
      form(filter),
      h("p", { class: "status", role: "status" }, data ? summary(data, filter) : !failure && (progress ?? "Reading.")),
      failure ? denial(failure, filter) : table("feed changes", ["Revision", "Time", "User", "Change", "Key"], data && rows(data.changes, address.encoded("open"))),
      h("nav", { class: "pages", "aria-label": "Pages" }, filter.to > 0 && pageLink("newest", "Newest changes", NEWEST_PAGE), data?.older && pageLink("older", "Older changes", data.older)),
    );
  }

  return {
    render: (address) => queries.during(() => render(address)),
    stop(left) {
      queries.suspend();
      if (!left) return;
      queries.clear();
      shownSecrets.clear();
    },
    transient: NEWEST_PAGE,
    freshness: () => ({ stale: false }),
    keys: { "/": editPrefix },
  };
}
