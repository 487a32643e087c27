// The control that shows the data of a Kubernetes Secret. The choice is not in the address, so that
// no link and no reload reveals a Secret.

import { button, h } from "./ui.js";

/** @typedef {{shown: boolean, toggle: () => void}} Disclosure */

/** @param {Disclosure} disclosure */
export function secretNotice({ shown, toggle }) {
  return h("p", { class: "secret" }, `The data of this Kubernetes Secret is ${shown ? "shown" : "hidden"}.`, button(shown ? "Hide" : "Show", null, toggle));
}
