// The application shell: routing between views, keyboard shortcuts, the theme and the login flow.
//
// A view has an element and freshness(), which returns { updatedAt, failure, stale } like a Poller.
// It may have start(parameters), stop(), update() and keys. It makes no requests after stop().

import { logout, user, whenLoginNeeded } from "./api.js";
import { Cluster } from "./cluster.js";
import { age, button, count, formatTime, h, hex, show } from "./dom.js";
import { helpDialog } from "./help.js";
import { loginForm } from "./login.js";
import { GRACE_MS } from "./poller.js";
import { clusterStatus } from "./status.js";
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
const content = document.getElementById("view");
const cluster = new Cluster(() => {
  current?.update?.();
  renderStatus();
});
const help = helpDialog();
const toast = h("div", { class: "toast", role: "alert", hidden: true });
const viewInstances = new Map();
let current = null;
let openedAt = 0;
let routedHash;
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
  if (!viewInstances.has(name)) viewInstances.set(name, VIEWS.find(([id]) => id === name)[2].create({ cluster, showError }));
  return viewInstances.get(name);
}

async function route() {
  const [path, query = ""] = location.hash.replace(/^#\/?/, "").split("?");
  const name = VIEWS.some(([id]) => id === path) ? path : "members";
  if (loggingIn || document.hidden) return;
  routedHash = location.hash;
  const next = view(name);
  if (current !== next) {
    current?.stop?.();
    current = next;
    show(content, next.element);
    main.dataset.view = name;
  }
  document.title = `${VIEWS.find(([id]) => id === name)[1]} · Tidemark`;
  for (const link of document.querySelectorAll("#sidebar a")) {
    if (link.dataset.view === name) link.setAttribute("aria-current", "page");
    else link.removeAttribute("aria-current");
  }
  await startView(new URLSearchParams(query));
}

async function startView(parameters) {
  if (document.hidden) return;
  openedAt = Date.now();
  try {
    await current?.start?.(parameters);
  } catch (failure) {
    showError(failure);
  }
  renderStatus();
}

// A hidden tab makes no requests.
function onVisibilityChange() {
  if (document.hidden) {
    cluster.stop();
    current?.stop?.();
  } else if (loggingIn) cluster.start(true);
  else {
    cluster.start().then(() => (current && routedHash === location.hash ? startView(new URLSearchParams()) : route()));
    renderStatus();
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

// Keeps an unchanged text in place, so that the user can select it.
function setNotice(id, text) {
  const notice = document.getElementById(id);
  notice.hidden = !text;
  if (text && notice.textContent !== text) notice.textContent = text;
  return notice;
}

function renderStatus() {
  const status = clusterStatus(cluster);
  const [level, headline, advice] = loggingIn && status[0] !== "bad" ? ["warn", "Not logged in"] : status;
  const leader = cluster.leader();
  const localMember = cluster.localMember();
  const reachable = `${cluster.members.filter((member) => member.reachable).length} of ${cluster.members.length} reachable`;
  const details = loggingIn || cluster.outline || cluster.memberPoller.stale ? [] : [reachable, leader ? `Leader ${leader.name}` : "No leader", `Revision ${count(localMember?.revision ?? 0)}`];
  show(document.getElementById("summary"), h("i", { class: `dot ${level}` }), h("b", {}, headline), details.join(" · "));
  show(document.getElementById("identity"), localMember ? [h("b", {}, localMember.name), h("code", { title: "Cluster ID" }, cluster.id ? hex(cluster.id) : "")] : null);
  setNotice("advice", advice).className = level;
  content.classList.toggle("stale", !setNotice("stale", current && staleText(current.freshness())).hidden);
}

function staleText({ updatedAt, failure, stale }) {
  const loading = !updatedAt && !failure && Date.now() - openedAt < GRACE_MS;
  if (!stale || loading) return "";
  const cause = failure ? `: ${failure.message}` : "";
  return updatedAt ? `This view is ${age(updatedAt)} old, from ${formatTime(new Date(updatedAt))}${cause}.` : `This view has no current data${cause}.`;
}

function showLogin() {
  if (loggingIn) return;
  loggingIn = true;
  cluster.start(true);
  current?.stop?.();
  current = null;
  viewInstances.clear();
  renderTools();
  const form = loginForm(() => {
    loggingIn = false;
    renderTools();
    cluster.start().then(route);
  });
  show(content, form);
  renderStatus();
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
addEventListener("hashchange", route);
addEventListener("keydown", onKeyDown);
document.addEventListener("visibilitychange", onVisibilityChange);
setInterval(renderStatus, STATUS_MS);
onVisibilityChange();
