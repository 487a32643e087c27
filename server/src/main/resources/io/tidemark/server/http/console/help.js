// The dialog that lists the keyboard shortcuts.

import { h } from "./ui.js";

const GROUPS = [
  ["Global", [["1 … 9", "Switch view"], ["d", "Toggle dark theme"], ["?", "Show this dialog"], ["Esc", "Leave an input field, or close this dialog"]]],
  [
    "Keys",
    [
      ["/", "Go to a prefix or key"],
      ["k", "Focus the key tree; navigate with the arrow keys, Enter, Home and End"],
      ["[ ]", "Previous or next revision"],
      ["{ }", "Back or forward 100 revisions"],
      [", .", "Previous or next version of the selected key"],
      ["n", "Follow the current revision"],
      ["t j f x", "Show the value as text, JSON, Kubernetes fields or hex"],
    ],
  ],
  ["Watch", [["/", "Edit the prefix"], ["p", "Pause or resume"]]],
  ["Changes", [["/", "Edit the prefix"]]],
  ["Watchers", [["/", "Edit the key"]]],
];

export function helpContent(onClose) {
  return [
    h("h2", {}, "Keyboard shortcuts"),
    GROUPS.map(([name, keys]) => [
      h("h3", {}, name),
      h("dl", {}, keys.map(([key, description]) => h("div", {}, h("dt", {}, key.split(" ").map((part) => (part === "…" ? part : h("kbd", {}, part)))), h("dd", {}, description)))),
    ]),
    h("button", { type: "button", onclick: onClose }, "Close"),
  ];
}
