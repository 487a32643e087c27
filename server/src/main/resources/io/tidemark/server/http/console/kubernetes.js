// Recognizes Kubernetes objects. The member decodes their fields, because it has their schema.

import { call } from "./api.js";
import { startsWith, toBase64, utf8 } from "./bytes.js";

const MAGIC = utf8("k8s\0");
const ENCRYPTED = utf8("k8s:enc:");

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

/**
 * Returns a version of a key as lines of [kind, text] tokens, like jsonLines, or null if it is not a
 * Kubernetes object.
 */
export async function kubernetesLines({ key, value, mod_revision: revision }, signal) {
  // Custom resources are stored as JSON.
  if (!kubernetesSummary(value) && !startsWith(value, utf8('{"'))) return null;
  const { lines } = await call("/console/api/format", { key: toBase64(key), revision }, signal);
  return (
    lines?.map(({ sign, text = "" }) => {
      if (sign === "#") return [["literal", `# ${text}`]];
      const [, indent, name = "", rest] = /^([ -]*)([\w./-]+(?=:( |$)))?(.*)$/s.exec(text).filter((_, i) => i !== 3);
      return [["punctuation", indent], ["name", name], ["plain", rest]];
    }) ?? null
  );
}
