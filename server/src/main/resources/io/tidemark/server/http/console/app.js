// The application shell: routing between views, keyboard shortcuts, the theme and the login flow.
//
// A view has render(address), which derives its content from the address and the responses so far,
// and freshness(), which returns { updatedAt, failure, stale } like a Poller. It may have:
//   start(address), which runs after each navigation, and when the tab is shown again;
//   stop(left), after which it makes no requests; left is false if only the tab was hidden;
//   keys, its keyboard shortcuts;
//   transient, the changes to its address that apply when the user returns through the sidebar.

import { AddressError, currentAddress, navigate, whenNavigated } from "./address.js";
import { logout, user, whenLoginNeeded } from "./api.js";
import { Cluster } from "./cluster.js";
import { renderFreshness, renderStatus } from "./header.js";
import { helpContent } from "./help.js";
import { LoginForm } from "./login.js";
import { button, empty, h, show } from "./ui.js";
import * as alarms from "./alarms.js";
import * as changes from "./changes.js";
import * as clients from "./clients.js";
import * as feed from "./feed.js";
import * as keys from "./keys.js";
import * as leases from "./leases.js";
import * as members from "./members.js";
import * as rates from "./rates.js";
import * as watchers from "./watchers.js";

const VIEWS = [
  ["members", "Members", members],
  ["rates", "Rates", rates],
  ["keys", "Keys", keys],
  ["watch", "Watch", feed],
  ["watchers", "Watchers", watchers],
  ["leases", "Leases", leases],
  ["alarms", "Alarms", alarms],
  ["clients", "Clients", clients],
  ["changes", "Changes", changes],
];
const THEME_KEY = "tidemark.theme";
const TOAST_MS = 6000;
const STATUS_MS = 500;

const main = document.getElementById("main");
const help = document.getElementById("help");
const toast = document.getElementById("toast");
const cluster = new Cluster(redraw);

// The views that have been opened since the login, as { name, view, address }.
const visits = new Map();
let current = null;
let openedAt = 0;
let loggingIn = false;
let redrawScheduled = false;
let toastTimer;

/** Shows an error in a toast for a few seconds. */
function showError(failure) {
  if (loggingIn) return;
  toast.textContent = failure.message;
  toast.hidden = false;
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => {
    toast.hidden = true;
  }, TOAST_MS);
}

function route() {
  if (loggingIn || document.hidden) return;
  const address = currentAddress();
  const [name, label, module] = VIEWS.find(([id]) => id === address.view) ?? VIEWS[0];
  if (!visits.has(name)) visits.set(name, { name, view: module.create({ cluster, redraw, showError }) });
  if (current?.name !== name) current?.view.stop?.(true);
  current = Object.assign(visits.get(name), { address, invalid: null });
  openedAt = Date.now();
  document.title = `${label} · Tidemark`;
  attempt(() => current.view.start?.(address));
  draw();
}

// Runs a part of the current view that reads its address.
function attempt(action) {
  try {
    return current.invalid ? null : action();
  } catch (failure) {
    if (!(failure instanceof AddressError)) throw failure;
    current.invalid = failure;
    current.view.stop?.(true);
    return null;
  }
}

/** Draws the page before the next event is handled. */
function redraw() {
  if (redrawScheduled) return;
  redrawScheduled = true;
  queueMicrotask(() => {
    redrawScheduled = false;
    draw();
  });
}

function draw() {
  // Rendering starts requests.
  if (document.hidden) return;
  main.dataset.view = loggingIn ? "login" : current?.name ?? "";
  show("view", loggingIn ? h(LoginForm, { onDone: onLogin }) : current && h("div", { key: current.name }, viewContent()));
  show("sidebar", VIEWS.map(([id, label], i) => h("a", { href: returnLink(id), "data-view": id, "aria-current": id === current?.name ? "page" : null }, h("kbd", {}, String(i + 1)), h("span", {}, label))));
  show("tools", [
    user() !== null && button(`${user()} · Log out`, "Log out", onLogout),
    button("◐", "Toggle dark theme (d)", toggleTheme, { "aria-label": "Toggle dark theme" }),
    button("?", "Keyboard shortcuts (?)", () => help.showModal(), { "aria-label": "Keyboard shortcuts" }),
  ]);
  drawStatus();
}

function viewContent() {
  const content = attempt(() => current.view.render(current.address));
  return current.invalid ? empty("This address is not valid", [`${current.invalid.message} `, h("a", { href: `#/${current.name}` }, "Open the view without parameters")]) : content;
}

function drawStatus() {
  renderStatus(cluster, loggingIn);
  renderFreshness(current && !current.invalid ? current.view.freshness() : { stale: false }, openedAt);
}

// Returns the hash that opens a view as the user left it.
function returnLink(name) {
  const visit = visits.get(name);
  return visit?.address.view === name && !visit.invalid ? visit.address.with(visit.view.transient ?? {}) : `#/${name}`;
}

// A hidden tab makes no requests.
function onVisibilityChange() {
  if (document.hidden) {
    cluster.stop();
    current?.view.stop?.(false);
  } else if (loggingIn) cluster.start(true);
  else cluster.start().then(route);
}

function showLogin() {
  if (loggingIn) return;
  loggingIn = true;
  cluster.start(true);
  current?.view.stop?.(true);
  current = null;
  visits.clear();
  redraw();
}

function onLogin() {
  loggingIn = false;
  cluster.start().then(route);
  redraw();
}

function onLogout() {
  logout();
  showLogin();
}

function toggleTheme() {
  const root = document.documentElement;
  const dark = root.dataset.theme ? root.dataset.theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
  root.dataset.theme = dark ? "light" : "dark";
  localStorage.setItem(THEME_KEY, root.dataset.theme);
}

function onKeyDown(event) {
  if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented || help.open) return;
  const field = event.target.closest("input:not([type=range]), textarea, select");
  if (field) {
    if (event.key === "Escape") field.blur();
    return;
  }
  if (loggingIn) return;
  const number = Number(event.key);
  const action =
    number >= 1 && number <= VIEWS.length
      ? () => navigate(returnLink(VIEWS[number - 1][0]))
      : { "?": () => help.showModal(), d: toggleTheme }[event.key] ?? (current?.invalid ? null : current?.view.keys?.[event.key]);
  if (!action) return;
  event.preventDefault();
  action();
}

const theme = localStorage.getItem(THEME_KEY);
if (theme === "dark" || theme === "light") document.documentElement.dataset.theme = theme;
show("help", helpContent(() => help.close()));
whenLoginNeeded(showLogin);
whenNavigated(route);
// Following this link would replace the address.
document.querySelector(".skip").addEventListener("click", (event) => {
  event.preventDefault();
  main.focus();
});
addEventListener("keydown", onKeyDown);
document.addEventListener("visibilitychange", onVisibilityChange);
setInterval(drawStatus, STATUS_MS);
draw();
onVisibilityChange();
