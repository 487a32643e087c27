// Recognizes Kubernetes objects. The member decodes their fields, because it has their schema.

import { call } from "./api.js";
import { asText, startsWith, toBase64, utf8 } from "./bytes.js";

const MAGIC = utf8("k8s\0");
const ENCRYPTED = utf8("k8s:enc:");

// How the API server begins a Secret in protobuf and in JSON, as in the member's class Secrets.
const SECRET_PREFIXES = ["k8s\0\n\x0c\n\x02v1\x12\x06Secret", '{"kind":"Secret","apiVersion":"v1"'].map(utf8);
const LENIENT_DECODER = new TextDecoder();

// Returns the first length-delimited field with a number, or null. Kubernetes writes fields in the
// order of their numbers, and those that are needed here are preceded by no other type.
function bytesField(message, number) {
  for (let offset = 0; message && offset < message.length; ) {
    const tag = message[offset++];
    let length = 0;
    for (let shift = 0, more = true; more && shift < 28; shift += 7) {
      more = message[offset] >= 0x80;
      length |= (message[offset++] & 0x7f) << shift;
    }
    if ((tag & 7) !== 2 || length > message.length - offset) return null;
    if (tag >> 3 === number) return message.subarray(offset, offset + length);
    offset += length;
  }
  return null;
}

/**
 * Returns the words that stand for an object in a list, as bytes: its API version, kind and name.
 * Returns null if the value is neither in Kubernetes' protobuf encoding nor encrypted by it.
 */
export function kubernetesSummary(value) {
  if (startsWith(value, ENCRYPTED)) return [utf8("(encrypted by Kubernetes)")];
  if (!startsWith(value, MAGIC)) return null;
  const [type, raw] = [1, 2].map((number) => bytesField(value.subarray(MAGIC.length), number));
  const [apiVersion, kind] = [1, 2].map((number) => bytesField(type, number));
  return apiVersion && kind ? [apiVersion, kind, bytesField(bytesField(raw, 1), 1)].filter(Boolean) : null;
}

/** Returns whether a value is a Secret, whose bytes reveal its data. */
export function isSecret(value) {
  if (SECRET_PREFIXES.some((prefix) => startsWith(value, prefix))) return true;
  if (startsWith(value, MAGIC)) return kubernetesSummary(value)?.slice(0, 2).map(asText).join(" ") === "v1 Secret";
  // The kind in YAML, in JSON and in CBOR. Few values are worth parsing for it.
  const text = LENIENT_DECODER.decode(value);
  if (!/^kind: *["']?Secret\b|"kind"\s*:\s*"Secret"|[Dd]kind[Ff]Secret/m.test(text)) return false;
  try {
    const { kind, apiVersion } = JSON.parse(text);
    return kind === "Secret" && apiVersion === "v1";
  } catch {
    return true;
  }
}

/**
 * Returns { fields, secret } for a version of a key. The fields are lines of [kind, text] tokens,
 * like jsonLines, or null if it is not a Kubernetes object.
 */
export async function loadObject({ key, value, mod_revision: revision }, showSecrets, signal) {
  const secret = isSecret(value);
  // Custom resources are stored as JSON.
  if (!secret && !kubernetesSummary(value) && !startsWith(value, utf8('{"'))) return { fields: null, secret };
  const response = await call("/console/api/format", { key: toBase64(key), revision, show_secrets: showSecrets }, signal);
  return { fields: response.lines?.map(tokens) ?? null, secret: secret || Boolean(response.secret) };
}

function tokens({ sign, text = "" }) {
  if (sign === "#") return [["literal", `# ${text}`]];
  const [, indent, name = "", rest] = /^([ -]*)([\w./-]+(?=:( |$)))?(.*)$/s.exec(text).filter((_, i) => i !== 3);
  return [["punctuation", indent], ["name", name], ["plain", rest]];
}
