// The application shell: routing between views, keyboard shortcuts, the theme and the login flow.

import { logout, user, whenLoginNeeded } from "./api.js";
import { Cluster } from "./cluster.js";
import { button, count, h, hex, show } from "./dom.js";
import { helpDialog } from "./help.js";
import { loginForm } from "./login.js";
import { Sampler } from "./rates.js";
import * as alarms from "./alarms.js";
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
];
const THEME_KEY = "tidemark.theme";
const TOAST_MS = 6000;

const main = document.getElementById("main");
const cluster = new Cluster();
const sampler = new Sampler();
const help = helpDialog();
const toast = h("div", { class: "toast", role: "alert", hidden: true });
const viewInstances = new Map();
let current = null;
let loggingIn = false;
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

function view(name) {
  if (!viewInstances.has(name)) viewInstances.set(name, VIEWS.find(([id]) => id === name)[2].create({ cluster, sampler, showError }));
  return viewInstances.get(name);
}

async function route() {
  const [path, query = ""] = location.hash.replace(/^#\/?/, "").split("?");
  const name = VIEWS.some(([id]) => id === path) ? path : "members";
  if (loggingIn) return;
  const next = view(name);
  if (current !== next) {
    current?.stop();
    current = next;
    show(main, next.element);
    main.dataset.view = name;
  }
  document.title = `${VIEWS.find(([id]) => id === name)[1]} · Tidemark`;
  for (const link of document.querySelectorAll("#sidebar a")) {
    if (link.dataset.view === name) link.setAttribute("aria-current", "page");
    else link.removeAttribute("aria-current");
  }
  try {
    await next.start(new URLSearchParams(query));
  } catch (failure) {
    showError(failure);
  }
}

function renderSidebar() {
  show(
    document.getElementById("sidebar"),
    VIEWS.map(([id, label], i) => h("a", { href: `#/${id}`, "data-view": id }, h("kbd", {}, String(i + 1)), h("span", {}, label))),
  );
}

function renderTools() {
  show(
    document.getElementById("tools"),
    user() ? button(`${user()} · Log out`, "Log out", onLogout) : null,
    button("◐", "Toggle dark theme (d)", toggleTheme, { "aria-label": "Toggle dark theme" }),
    button("?", "Keyboard shortcuts (?)", () => help.showModal(), { "aria-label": "Keyboard shortcuts" }),
  );
}

function renderSummary() {
  const reachableCount = cluster.members.filter((member) => member.reachable).length;
  const leader = cluster.leader();
  const localMember = cluster.localMember();
  const state = cluster.failure ? "bad" : !leader ? "bad" : reachableCount < cluster.members.length ? "warn" : "good";
  const text = cluster.failure
    ? cluster.failure.message
    : `${reachableCount} of ${cluster.members.length} reachable · ${leader ? `Leader ${leader.name}` : "No leader"} · Revision ${count(localMember?.revision ?? 0)}`;
  show(document.getElementById("summary"), h("i", { class: `dot ${state}` }), text);
  show(document.getElementById("identity"), localMember ? [h("b", {}, localMember.name), h("code", { title: "Cluster ID" }, cluster.id ? hex(cluster.id) : "")] : null);
}

function showLogin() {
  if (loggingIn) return;
  loggingIn = true;
  current?.stop();
  current = null;
  viewInstances.clear();
  renderTools();
  const form = loginForm(() => {
    loggingIn = false;
    renderTools();
    cluster.start();
    route();
  });
  show(main, form);
  main.dataset.view = "login";
  form.querySelector("input").focus();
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

// Setting location.hash would switch in a later task, so the next key could reach the previous view.
function navigate(hash) {
  if (location.hash === hash) return;
  history.pushState(null, "", hash);
  route();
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
      ? () => navigate(`#/${VIEWS[number - 1][0]}`)
      : { "?": () => help.showModal(), d: toggleTheme }[event.key] ?? current?.keys?.[event.key];
  if (!action) return;
  event.preventDefault();
  action();
}

const theme = localStorage.getItem(THEME_KEY);
if (theme === "dark" || theme === "light") document.documentElement.dataset.theme = theme;
document.body.append(help, toast);
whenLoginNeeded(showLogin);
renderSidebar();
renderTools();
cluster.listen(() => {
  renderSummary();
  if (!loggingIn) current?.update();
});
addEventListener("hashchange", route);
addEventListener("keydown", onKeyDown);
cluster.start().then(route);
sampler.start();
