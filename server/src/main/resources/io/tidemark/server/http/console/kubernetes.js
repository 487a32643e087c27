// Decodes a Kubernetes object from the protobuf wire format, without the schema of its kind, as
// "protoc --decode_raw" does. The value is the magic number followed by a runtime.Unknown message.

import { asText, startsWith, utf8 } from "./bytes.js";

const MAGIC = utf8("k8s\0");
const MAX_DEPTH = 16;
const MAX_LINES = 4000;
const MAX_STRING_BYTES = 1024;

// Every kind has an ObjectMeta as its first field. Each entry is [name, the names of its fields].
const TIME = { 1: ["seconds"], 2: ["nanos"] };
const ENTRY = { 1: ["key"], 2: ["value"] };
const OBJECT = {
  1: ["metadata", {
    1: ["name"], 2: ["generateName"], 3: ["namespace"], 4: ["selfLink"], 5: ["uid"], 6: ["resourceVersion"], 7: ["generation"],
    8: ["creationTimestamp", TIME], 9: ["deletionTimestamp", TIME], 10: ["deletionGracePeriodSeconds"],
    11: ["labels", ENTRY], 12: ["annotations", ENTRY], 13: ["ownerReferences"], 14: ["finalizers"], 17: ["managedFields"],
  }],
};

// Returns the fields as [number, bytes or integer] pairs, or null if the bytes are not a message.
// Fixed-width fields stay bytes, because their type is unknown.
function parseMessage(bytes) {
  const fields = [];
  let offset = 0;
  const varint = () => {
    for (let value = 0n, shift = 0n; shift < 70n && offset < bytes.length; shift += 7n) {
      value |= BigInt(bytes[offset] & 0x7f) << shift;
      if (bytes[offset++] < 0x80) return BigInt.asIntN(64, value);
    }
    return null;
  };
  const take = (length) => (length !== null && length >= 0 && length <= bytes.length - offset ? bytes.subarray(offset, (offset += Number(length))) : null);
  const readers = { 0: varint, 1: () => take(8), 2: () => take(varint()), 5: () => take(4) };
  while (offset < bytes.length && fields.length <= MAX_LINES) {
    const tag = varint();
    const value = tag >= 8 && tag < 2 ** 32 ? readers[tag & 7n]?.() ?? null : null;
    if (value === null) return null;
    fields.push([Number(tag >> 3n), value]);
  }
  return fields;
}

function bytesField(message, number) {
  const value = message && parseMessage(message)?.find(([other]) => other === number)?.[1];
  return value instanceof Uint8Array ? value : null;
}

/** Returns { apiVersion, kind, name, raw } as bytes, or null if the value is not a Kubernetes object. */
export function kubernetesObject(value) {
  if (!startsWith(value, MAGIC)) return null;
  const [type, raw] = [1, 2].map((number) => bytesField(value.subarray(MAGIC.length), number));
  const [apiVersion, kind] = [1, 2].map((number) => bytesField(type, number));
  return apiVersion && kind && raw ? { apiVersion, kind, name: bytesField(bytesField(raw, 1), 1), raw } : null;
}

function scalar(value) {
  if (typeof value === "bigint") return ["number", String(value)];
  const isText = asText(value) !== null;
  const shown = value.subarray(0, isText ? MAX_STRING_BYTES : 32);
  const text = isText ? JSON.stringify(new TextDecoder("utf-8", { ignoreBOM: true }).decode(shown)) : `0x${[...shown].map((byte) => byte.toString(16).padStart(2, "0")).join("")}`;
  return [isText ? "string" : "literal", shown.length < value.length ? `${text}… (${value.length} bytes)` : text];
}

/** Returns the object as indented lines of [kind, text] tokens, like jsonLines. */
export function kubernetesLines({ apiVersion, kind, raw }) {
  const lines = [];
  const add = (depth, name, value, names = {}) => {
    if (lines.length > MAX_LINES) return;
    const label = [["punctuation", "  ".repeat(depth)], ["name", name]];
    // The wire format does not tell a string from a message, but a message nearly always has control characters.
    const fields = typeof value !== "bigint" && depth < MAX_DEPTH && value.some((byte) => byte < 0x20) ? parseMessage(value) : null;
    lines.push(fields ? [...label, ["punctuation", ":"]] : [...label, ["punctuation", ": "], scalar(value)]);
    addAll(depth + 1, fields ?? [], names);
  };
  const addAll = (depth, fields, names) => fields.forEach(([number, value]) => add(depth, names[number]?.[0] ?? String(number), value, names[number]?.[1]));
  add(0, "apiVersion", apiVersion);
  add(0, "kind", kind);
  const fields = parseMessage(raw);
  if (fields) addAll(0, fields, OBJECT);
  else add(0, "raw", raw);
  if (lines.length > MAX_LINES) lines[MAX_LINES] = [["punctuation", "… (more fields are not shown)"]];
  return lines;
}
