// Shows one key's metadata and its value as text, JSON, the fields of a Kubernetes object, or hex.

import { amend } from "./address.js";
import { ApiError, call, isFenced, OUT_OF_RANGE } from "./api.js";
import { asText, fromBase64, renderBytes, renderName, toBase64, truncate } from "./bytes.js";
import { copyText } from "./clipboard.js";
import { failureNotice } from "./failures.js";
import { count, hex, size } from "./format.js";
import { hexLines } from "./hex.js";
import { jsonElement, jsonLines } from "./json.js";
import { loadObject } from "./kubernetes.js";
import { secretNotice } from "./secrets.js";
import { button, empty, h, memo } from "./ui.js";

const MAX_TEXT_BYTES = 64 * 1024;
const MAX_HEX_BYTES = 4 * 1024;
const MAX_JSON_BYTES = 128 * 1024;
const COPY_NOTE_MS = 3000;
const FORMATS = { text: "Text", json: "JSON", fields: "Fields", hex: "Hex" };

/** Sets the preferred format, which is used for every value that supports it. */
export function preferFormat(format) {
  amend({ format }, { replace: true });
}

/** Reads one key. A fenced cluster rejects a Range, but still serves the console the key's history. */
export async function readKey(key, revision, options, signal) {
  try {
    return await call("/v3/kv/range", { key: toBase64(key), serializable: true, revision: String(revision), ...options }, signal);
  } catch (failure) {
    if (!isFenced(failure)) throw failure;
  }
  const { header, versions: [version] = [], compact_revision: compacted } = await call("/console/api/history", { key: toBase64(key), before: String(revision && revision + 1), limit: 1 }, signal);
  if (revision > Number(header.revision)) throw new ApiError("required revision is a future revision", OUT_OF_RANGE);
  if (revision && revision < Number(compacted)) throw new ApiError("required revision has been compacted", OUT_OF_RANGE);
  return version && !version.deleted ? { kvs: [version.kv], count: "1" } : {};
}

// Returns null if the key does not exist.
async function load(key, revision, showSecrets, signal) {
  const { kvs } = await readKey(key, revision, {}, signal);
  if (!kvs) return null;
  const kv = { ...kvs[0], key, value: fromBase64(kvs[0].value) };
  const text = asText(kv.value);
  const json = text !== null && kv.value.length <= MAX_JSON_BYTES ? jsonLines(text) : null;
  return { ...kv, text, json, showSecrets, ...(await loadObject(kv, showSecrets, signal)) };
}

/** Serves one key. */
export class ValueView {
  showAll = false;
  copyNote = "";

  constructor(queries, redraw) {
    Object.assign(this, { queries, redraw });
  }

  render({ key, revision, edition, format }, disclosure) {
    const { shown } = disclosure;
    const { data, failure, outdated } = this.queries.ask(`value ${shown} ${toBase64(key)}`, revision, (signal) => load(key, revision, shown, signal), { edition });
    if (data) return valueSection(this.content(data, format, disclosure), outdated);
    const absence = revision ? "The key did not exist at this revision." : "The key does not exist at the current revision. Any retained versions are listed below.";
    const notice = data === null ? empty("Key not found", absence) : failure ? failureNotice(failure, "this key", revision) : empty("Loading…", "");
    return valueSection([h("p", { class: "subject" }, renderName(key, 2048)), notice], outdated);
  }

  content(kv, preferred, disclosure) {
    // The member leaves a Secret's data out of its fields. Every other format would reveal it.
    const hidden = kv.secret && !disclosure.shown;
    const supported = { text: !hidden, json: !hidden && kv.json !== null, fields: hidden || kv.fields !== null, hex: !hidden };
    const format = supported[preferred] === true ? preferred : supported.fields ? "fields" : supported.json ? "json" : kv.text !== null ? "text" : "hex";
    const tabs = Object.entries(FORMATS).map(([name, label]) => button(label, null, () => preferFormat(name), { role: "tab", "aria-selected": String(name === format), disabled: !supported[name] }));
    return [
      h("div", { class: "headline" }, h("h2", {}, renderName(kv.key, 2048)), h("div", { class: "tabs", role: "tablist" }, tabs), this.copyButton(kv, hidden)),
      h("p", { class: "copy-note muted", role: "status" }, this.copyNote),
      metadata(kv),
      kv.secret && secretNotice(disclosure),
      memo("body", [kv.mod_revision, kv.showSecrets, format, this.showAll], () => this.body(kv, format)),
    ];
  }

  copyButton({ text, value }, hidden) {
    // Clipboards end a text at a zero byte.
    const binary = text === null || text.includes("\0");
    const copy = async () => {
      const copied = await copyText(binary ? toBase64(value) : text);
      this.setCopyNote(!copied ? "The browser did not allow copying." : binary ? "Copied as Base64." : "Copied.");
      clearTimeout(this.copyTimer);
      this.copyTimer = setTimeout(() => this.setCopyNote(""), COPY_NOTE_MS);
    };
    const title = hidden ? "Show the Secret to copy it" : binary ? "The value is not text, so it is copied in Base64" : "Copy the value";
    return button(binary ? "Copy as Base64" : "Copy", title, copy, { class: "copy", disabled: hidden });
  }

  setCopyNote(note) {
    this.copyNote = note;
    this.redraw();
  }

  body(kv, format) {
    const { value } = kv;
    if (value.length === 0) return h("p", { class: "muted" }, "The value is empty.");
    if (format === "json" || format === "fields") return kv[format] && jsonElement(kv[format]);
    const shown = this.showAll ? value : format === "hex" ? value.subarray(0, MAX_HEX_BYTES) : truncate(value, MAX_TEXT_BYTES);
    const all = () => {
      this.showAll = true;
      this.redraw();
    };
    return [
      format === "hex" ? h("pre", { class: "code" }, hexLines(shown).join("\n")) : h("pre", { class: "code wrap" }, renderBytes(shown, { keepLines: true })),
      shown.length < value.length && button(`Show all ${size(value.length)}`, "Show the whole value", all, { class: "more" }),
    ];
  }
}

export function valueSection(content, outdated = false) {
  return h("section", { class: "value", "aria-label": "Value", "aria-busy": String(outdated) }, content);
}

function metadata({ value, create_revision: createRevision = "0", mod_revision: modRevision = "0", version = "0", lease = "0" }) {
  const field = (name, text) => h("div", {}, h("dt", {}, name), h("dd", {}, text));
  return h(
    "dl",
    { class: "metadata" },
    field("Create revision", count(BigInt(createRevision))),
    field("Mod revision", count(BigInt(modRevision))),
    field("Version", count(BigInt(version))),
    field("Size", size(value.length)),
    lease === "0" ? null : field("Lease", h("a", { href: "#/leases" }, hex(lease))),
  );
}
