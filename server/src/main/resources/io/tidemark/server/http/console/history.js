// The retained versions of one key, newest first, with a diff for each.

import { call, isAbort } from "./api.js";
import { fromBase64, EMPTY, renderBytes, toBase64, utf8 } from "./bytes.js";
import { button, count, formatDateTime, h, show, size } from "./dom.js";
import { loadDiff } from "./diff.js";

const PAGE_SIZE = 50;

export class HistoryView {
  /**
   * onVersion(revision) runs when the user selects a version, and onVersions(revisions) when
   * versions have been loaded.
   */
  constructor({ onVersion, onVersions, onFailure }) {
    this.onVersion = onVersion;
    this.onVersions = onVersions;
    this.onFailure = onFailure;
    this.list = h("ol", { class: "versions" });
    this.change = h("div", { class: "change" });
    this.note = h("p", { class: "muted" });
    this.older = button("Older versions", "Load older versions", () => this.load(true), { class: "more" });
    this.element = h("section", { class: "history", "aria-label": "History" }, h("h2", {}, "History"), h("div", { class: "split" }, h("div", {}, this.list, this.older, this.note), this.change));
    this.close();
  }

  close() {
    this.key = null;
    this.versions = [];
    this.aborter?.abort();
    this.element.hidden = true;
  }

  /**
   * Loads and shows a key's history. `revision` is the selected revision, or 0 for the current one.
   */
  async open(key, revision) {
    const keyChanged = this.key === null || toBase64(this.key) !== toBase64(key);
    this.key = key;
    this.revision = revision;
    if (keyChanged) {
      this.versions = [];
      this.element.hidden = true;
      this.shown = null;
    }
    await this.load(false);
  }

  /** Changes the selected revision. */
  setRevision(revision) {
    this.revision = revision;
    if (this.key !== null) this.draw();
  }

  async load(older) {
    this.aborter?.abort();
    this.aborter = new AbortController();
    const last = this.versions[this.versions.length - 1];
    const limit = older ? PAGE_SIZE : Math.min(100, Math.max(PAGE_SIZE, this.versions.length));
    const request = { key: toBase64(this.key), limit };
    if (older && last) request.before = String(last.revision);
    try {
      const response = await call("/console/api/history", request, this.aborter.signal);
      const page = (response.versions ?? []).map(({ revision, deleted = false, kv = null, time_millis = 0, user = "", lease_expired = false }) => ({
        revision: Number(revision),
        deleted,
        time: Number(time_millis),
        user,
        leaseExpired: lease_expired,
        version: kv ? Number(kv.version) : 0,
        value: kv ? fromBase64(kv.value) : EMPTY,
      }));
      this.versions = older ? [...this.versions, ...page] : page;
      this.more = Boolean(response.more);
      this.compactRevision = Number(response.compact_revision);
      this.onVersions(this.versions.map(({ revision }) => revision));
      this.draw();
    } catch (failure) {
      if (!isAbort(failure)) this.onFailure(failure);
    }
  }

  /**
   * Returns the index of the version that is visible at the selected revision, or -1 if there is
   * none.
   */
  current() {
    return this.versions.findIndex(({ revision }) => this.revision === 0 || revision <= this.revision);
  }

  /** Selects the previous (1) or next (-1) version. */
  step(by) {
    const to = this.versions[this.current() + by];
    if (to) this.onVersion(to.revision);
  }

  draw() {
    this.element.hidden = this.versions.length === 0;
    const current = this.current();
    show(this.list, this.versions.map((version, i) => this.row(version, i, i === current)));
    this.older.hidden = !this.more;
    this.note.textContent = this.more ? "" : this.compactRevision > 0 ? `Compact revision: ${count(this.compactRevision)}.` : "No older versions.";
    this.showChange(current);
  }

  row({ revision, deleted, version, value, time, user, leaseExpired }, i, current) {
    const before = this.versions[i + 1];
    const isCreate = !deleted && version === 1;
    const kind = deleted ? "deleted" : isCreate ? "created" : "updated";
    const sizeDelta = !deleted && before && !before.deleted && !isCreate ? value.length - before.value.length : null;
    return h(
      "li",
      {},
      h(
        "button",
        { type: "button", class: kind, "aria-current": current ? "true" : undefined, onclick: () => this.onVersion(revision) },
        h("b", {}, count(revision)),
        h("span", {}, kind),
        h("span", { class: "size" }, deleted ? "" : size(value.length)),
        h("span", { class: "size" }, sizeDelta ? `${sizeDelta > 0 ? "+" : "−"}${count(Math.abs(sizeDelta))} B` : ""),
        h("small", { class: "origin" }, time ? [formatDateTime(time), leaseExpired && ", lease expired", user !== "" && [" by ", renderBytes(utf8(user), { maxBytes: 100 })]] : "time unknown"),
      ),
    );
  }

  // A version never changes, so its diff is loaded once while it stays selected.
  async showChange(i) {
    const version = this.versions[i];
    if (version && this.shown?.revision === version.revision) return;
    const shown = (this.shown = { revision: version?.revision });
    if (!version) return void show(this.change, h("p", { class: "muted" }, "The key did not exist at this revision."));
    const revision = count(version.revision);
    const before = this.versions[i + 1];
    const title = version.deleted ? `Deleted at revision ${revision}` : version.version === 1 ? `Created at revision ${revision}` : before ? `Revision ${count(before.revision)} to ${revision}` : `Updated at revision ${revision}`;
    try {
      const diff = await loadDiff(this.key, version.revision);
      if (this.shown === shown) show(this.change, h("h3", {}, title), diff);
    } catch (failure) {
      if (this.shown !== shown) return;
      this.shown = null;
      show(this.change);
      this.onFailure(failure);
    }
  }
}
