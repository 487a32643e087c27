// The HTTP client for the serving member's JSON gateway, console API and metrics. It contacts no
// other host.

import { fromBase64, prefixEnd, toBase64 } from "./bytes.js";

const LOGIN_PATH = "/v3/auth/authenticate";
const TOKEN_KEY = "tidemark.token";
const USER_KEY = "tidemark.user";

// The errors that mean that the auth token is missing, invalid or expired.
const AUTH_ERRORS = ["etcdserver: user name is empty", "etcdserver: invalid auth token", "etcdserver: authentication failed, invalid auth token"];

// gRPC's status codes.
export const INVALID_ARGUMENT = 3;
export const PERMISSION_DENIED = 7;
export const OUT_OF_RANGE = 11;
export const UNAVAILABLE = 14;

/** The header of a scan, which should not delay the cluster's other clients. */
export const LOW_PRIORITY = { "grpc-metadata-tidemark-priority": "low" };

export class ApiError extends Error {
  constructor(message, code) {
    // As in etcd, the reason for canceling a watch is a status in grpc-go's notation.
    const [, status, description] = /^rpc error: code = (\w+) desc = (.*)$/s.exec(message) ?? [];
    super(description ?? message);
    this.code = status === "PermissionDenied" ? PERMISSION_DENIED : code;
  }
}

let onLoginNeeded = () => {};

/** Registers the callback to run when a request fails for lack of authentication. */
export function whenLoginNeeded(action) {
  onLoginNeeded = action;
}

/** Returns the name of the logged-in user, or null. The token is kept until the tab is closed. */
export function user() {
  return sessionStorage.getItem(USER_KEY);
}

export async function login(name, password) {
  const result = await call(LOGIN_PATH, { name, password });
  sessionStorage.setItem(TOKEN_KEY, result.token);
  sessionStorage.setItem(USER_KEY, name);
}

export function logout() {
  sessionStorage.removeItem(TOKEN_KEY);
  sessionStorage.removeItem(USER_KEY);
}

function token() {
  return sessionStorage.getItem(TOKEN_KEY);
}

function toApiError(body, fallback, sentToken) {
  const error = body && typeof body.error === "object" ? body.error : body;
  const message = error?.message || error?.error || fallback;
  const code = error?.code ?? error?.grpc_code ?? 2;
  // Ignore an auth error for a request that was sent with an earlier token.
  if ((code === 16 || AUTH_ERRORS.includes(message)) && sentToken === token()) {
    logout();
    onLoginNeeded();
  }
  return new ApiError(message, code);
}

// Sends a request and passes its response to read(). The header labels the connection in the lists
// of clients and watchers.
async function send(path, { headers, ...options }, read) {
  try {
    return await read(await fetch(path, { ...options, headers: { ...headers, "tidemark-console": "true" }, cache: "no-store" }));
  } catch (cause) {
    if (isAbort(cause) || cause instanceof ApiError) throw cause;
    throw new ApiError(cause.name === "TimeoutError" ? "no response in time" : "the connection to the member failed", UNAVAILABLE);
  }
}

function post(path, body, signal, read, extraHeaders) {
  const sentToken = token();
  const headers = { "content-type": "application/json", ...extraHeaders };
  if (sentToken && path !== LOGIN_PATH) headers.authorization = sentToken;
  return send(path, { method: "POST", headers, body: JSON.stringify(body), signal }, async (response) => {
    if (!response.ok) throw toApiError(await response.json().catch(() => null), `${response.status} ${response.statusText}`, sentToken);
    return read(response, sentToken);
  });
}

/** Makes a unary call and returns the parsed response. Throws ApiError if the call fails. */
export function call(path, body = {}, signal = undefined, headers = {}) {
  return post(path, body, signal, (response) => response.json(), headers);
}

/**
 * Makes a streaming call and passes each newline-delimited response to onResponse. Resolves when
 * the stream ends.
 */
export function stream(path, body, onResponse, signal) {
  return post(path, body, signal, async (response, sentToken) => {
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    let partialLine = "";
    try {
      for (;;) {
        const { done, value } = await reader.read();
        if (done) return;
        const lines = (partialLine + value).split("\n");
        partialLine = lines.pop();
        for (const line of lines) {
          if (!line) continue;
          const message = JSON.parse(line);
          if (message.error) throw toApiError(message, "stream failed", sentToken);
          onResponse(message.result);
        }
      }
    } finally {
      reader.cancel().catch(() => {});
    }
  });
}

/**
 * Returns the range that a watch of the user may cover by default, as a prefix in base64: all keys
 * if the user may read them, or else the first prefix that a role may read.
 */
export async function readablePrefix() {
  if (!user()) return "";
  const { roles = [] } = await call("/v3/auth/user/get", { name: user() });
  if (roles.includes("root")) return "";
  const permissions = await Promise.all(roles.map(async (role) => (await call("/v3/auth/role/get", { role })).perm ?? []));
  const prefixes = permissions.flat().filter(({ permType, key, range_end: end }) => permType !== "WRITE" && (end === toBase64(prefixEnd(fromBase64(key))) || (key === "AA==" && end === "AA==")));
  return prefixes.some(({ key }) => key === "AA==") ? "" : prefixes[0]?.key ?? "";
}

/** Returns /metrics in the Prometheus text format. */
export function metrics(signal) {
  return send("/metrics", { signal }, (response) => {
    if (!response.ok) throw new ApiError(`${response.status} ${response.statusText}`, 2);
    return response.text();
  });
}

/**
 * Returns the member's alarms, and the error of a linearizable read or "" if it succeeded. /health
 * reports only its first finding, so each alarm is excluded in turn.
 */
export async function health(signal, alarms = []) {
  const query = new URLSearchParams(alarms.map((alarm) => ["exclude", alarm]));
  const { reason } = await send(`/health?${query}`, { signal }, (response) => response.json());
  const alarm = /^ALARM (.+)/.exec(reason)?.[1];
  return alarm ? health(signal, [...alarms, alarm]) : { alarms, error: reason };
}

/** Returns whether an alarm is a standby's fence. Its member ID, here in hexadecimal, is then no member's. */
export function isFence(type, memberId) {
  return type === "CORRUPT" && /^fe2ce0[0-9a-f]{10}$/.test(memberId);
}

/** Returns whether a request was rejected because a standby has fenced the cluster. */
export function isFenced(error) {
  return error.message.startsWith("etcdserver: this cluster is fenced");
}

/** Returns whether the error only means that the caller aborted the request. */
export function isAbort(error) {
  return error?.name === "AbortError";
}
