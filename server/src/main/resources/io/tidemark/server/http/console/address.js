// The address after "#", which alone says what the console shows: #/VIEW?NAME=VALUE&…
// Keys and prefixes are in Base64, because they are arbitrary bytes.

import { fromBase64, toBase64 } from "./bytes.js";

/** @typedef {string | number | Uint8Array} Value */
/** @typedef {Record<string, Value | Value[] | null>} Changes null removes a parameter. */

/** A parameter that cannot be read, as after a link was cut short. */
export class AddressError extends Error {}

export class Address {
  /** @param {string} hash */
  constructor(hash) {
    const [, view, query] = /^#?\/?([^?]*)\??(.*)$/s.exec(hash);
    /** @type {string} */
    this.view = view;
    this.parameters = new URLSearchParams(query);
  }

  /**
   * @param {string} name
   * @returns {string | null}
   */
  text(name) {
    return this.parameters.get(name);
  }

  /**
   * Returns all values of a parameter that holds Base64.
   * @param {string} name
   * @returns {string[]}
   */
  encoded(name) {
    // A "+" that was not percent-encoded arrives as a space.
    return this.parameters.getAll(name).map((text) => text.replaceAll(" ", "+"));
  }

  /**
   * Returns 0 for a parameter that is absent.
   * @param {string} name
   * @returns {number}
   */
  number(name) {
    const text = this.text(name) ?? "";
    if (!/^\d{0,15}$/.test(text)) throw new AddressError(`Its parameter "${name}" must be a number of at most 15 digits.`);
    return Number(text);
  }

  /**
   * Returns no bytes for a parameter that is absent.
   * @param {string} name
   * @returns {Uint8Array}
   */
  bytes(name) {
    return this.allBytes(name)[0] ?? fromBase64("");
  }

  /**
   * @param {string} name
   * @returns {Uint8Array[]}
   */
  allBytes(name) {
    try {
      return this.encoded(name).map(fromBase64);
    } catch {
      throw new AddressError(`Its parameter "${name}" must be in Base64.`);
    }
  }

  /**
   * Returns the hash of this address with some parameters changed.
   * @param {Changes} changes
   * @returns {string}
   */
  with(changes) {
    const parameters = new URLSearchParams(this.parameters);
    for (const [name, values] of Object.entries(changes)) {
      parameters.delete(name);
      for (const value of [values ?? []].flat()) parameters.append(name, value instanceof Uint8Array ? toBase64(value) : String(value));
    }
    parameters.sort();
    return `#/${this.view}${parameters.size ? `?${parameters}` : ""}`;
  }
}

let navigations = 0;
let listener = () => {};

export function currentAddress() {
  return new Address(location.hash);
}

/** Returns a number that changes with each navigation, even to the same address. */
export function navigationCount() {
  return navigations;
}

/**
 * Returns the hash that opens a key.
 * @param {Uint8Array} key
 * @param {string | number | null} [revision] null for the current one
 */
export function keyLink(key, revision = null) {
  return new Address("#/keys").with({ key, rev: revision });
}

/**
 * Goes to a hash at once. Setting location.hash would do so in a later task, so that the next key
 * press could reach the previous view.
 * @param {string} hash
 * @param {{replace?: boolean}} [options] whether Back should skip the address that is left
 */
export function navigate(hash, { replace = false } = {}) {
  if (replace || hash === location.hash) history.replaceState(null, "", hash);
  else history.pushState(null, "", hash);
  onNavigated();
}

/**
 * Changes some parameters of the current address.
 * @param {Changes} changes
 * @param {{replace?: boolean}} [options]
 */
export function amend(changes, options) {
  navigate(currentAddress().with(changes), options);
}

/** @param {() => void} action runs after each navigation, including Back and Forward */
export function whenNavigated(action) {
  listener = action;
  addEventListener("hashchange", onNavigated);
}

function onNavigated() {
  navigations++;
  listener();
}
