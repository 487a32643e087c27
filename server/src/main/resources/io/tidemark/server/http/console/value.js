// Shows one key's metadata and its value as text, JSON, the fields of a Kubernetes object, or hex.

import { asText, renderBytes, toBase64 } from "./bytes.js";
import { button, count, h, hex, show, size } from "./dom.js";
import { hexLines } from "./hex.js";
import { jsonElement, jsonLines } from "./json.js";

const MAX_TEXT_BYTES = 64 * 1024;
const MAX_HEX_BYTES = 4 * 1024;
const MAX_JSON_BYTES = 128 * 1024;
const FORMATS = { text: "Text", json: "JSON", fields: "Fields", hex: "Hex" };

export class ValueView {
  constructor() {
    this.element = h("section", { class: "value", "aria-label": "Value" });
    this.preferredFormat = null;
    this.showAll = false;
    this.blank("Select a key", "Its value at the selected revision and its history appear here.");
  }

  blank(title, text) {
    this.kv = null;
    show(this.element, h("div", { class: "empty" }, h("strong", {}, title), h("p", {}, text)));
  }

  /**
   * Shows a KeyValue from the gateway whose key and value have been decoded to bytes. `fields` is the
   * result of kubernetesLines.
   */
  open(kv, fields) {
    this.fields = fields;
    if (this.kv === null || toBase64(this.kv.key) !== toBase64(kv.key)) this.showAll = false;
    this.kv = kv;
    this.draw();
  }

  /** Sets the preferred format, which is used for every value that supports it. */
  format(name) {
    if (this.kv === null) return;
    this.preferredFormat = name;
    this.draw();
  }

  draw() {
    const { key, value } = this.kv;
    const text = asText(value);
    const lines = text !== null && value.length <= MAX_JSON_BYTES ? jsonLines(text) : null;
    const supported = { text: true, json: lines !== null, fields: this.fields !== null, hex: true };
    const defaultFormat = this.fields ? "fields" : lines !== null ? "json" : text !== null ? "text" : "hex";
    const format = this.preferredFormat && supported[this.preferredFormat] ? this.preferredFormat : defaultFormat;
    const tabs = Object.entries(FORMATS).map(([name, label]) =>
      h("button", { type: "button", role: "tab", "aria-selected": String(name === format), disabled: !supported[name], onclick: () => this.format(name) }, label),
    );
    const copy = button("Copy", "Copy the value", () => navigator.clipboard?.writeText(text ?? toBase64(value)));
    show(
      this.element,
      h("div", { class: "headline" }, h("h2", {}, renderBytes(key, { maxBytes: 2048 })), h("div", { class: "tabs", role: "tablist" }, tabs), copy),
      this.metadata(),
      this.body(format, value, format === "fields" ? this.fields : lines),
    );
  }

  metadata() {
    const { value, create_revision: createRevision = "0", mod_revision: modRevision = "0", version = "0", lease = "0" } = this.kv;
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

  body(format, value, lines) {
    if (value.length === 0) return h("p", { class: "muted" }, "The value is empty.");
    if (format === "json" || format === "fields") return jsonElement(lines);
    const maxBytes = this.showAll ? Infinity : format === "hex" ? MAX_HEX_BYTES : MAX_TEXT_BYTES;
    const truncated = value.length > maxBytes ? value.subarray(0, maxBytes) : value;
    const body = format === "hex" ? h("pre", { class: "code" }, hexLines(truncated).join("\n")) : h("pre", { class: "code wrap" }, renderBytes(truncated, { keepLines: true }));
    const all = () => {
      this.showAll = true;
      this.draw();
    };
    return truncated === value ? body : [body, button(`Show all ${size(value.length)}`, "Show the whole value", all, { class: "more" })];
  }
}
