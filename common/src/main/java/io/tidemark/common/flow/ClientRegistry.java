package io.tidemark.common.flow;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.flow.ClientAccount.Usage;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The accounts of a member's clients: one for each open connection, and one for each user that has
 * made a call.
 *
 * <p>For metrics, accounts are summed up in groups: each user is one, and so are the connections
 * from one host. If there are {@value #MAX_GROUPS} groups of its kind, a new one replaces the
 * oldest that has no open connection, or else counts as {@code other}. Thread-safe.
 */
public final class ClientRegistry {
  static final int MAX_GROUPS = 100;

  private static final String USER_PREFIX = "user:";

  private final Map<String, ClientAccount> users = new ConcurrentHashMap<>();

  @GuardedBy("this")
  private final Map<ClientAccount, Group> open = new HashMap<>();

  @GuardedBy("this")
  private final Map<String, Group> userGroups = new LinkedHashMap<>();

  @GuardedBy("this")
  private final Map<String, Group> hostGroups = new LinkedHashMap<>();

  @GuardedBy("this")
  private final Group other = new Group("other");

  /** The number of user accounts at which those of deleted users are closed. */
  @GuardedBy("this")
  private int nextUserCheck = MAX_GROUPS;

  private volatile @Nullable ClientAccount anonymous;

  private static final class Group {
    /** The totals of the group's closed accounts. */
    final ClientAccount closed;

    int openAccounts;

    Group(String name) {
      closed = new ClientAccount(name);
    }
  }

  /** Returns the account that all calls without a user share while authentication is enabled. */
  public ClientAccount anonymous() {
    ClientAccount account = anonymous;
    return account != null ? account : openAnonymous();
  }

  public boolean isAnonymous(ClientAccount account) {
    return account == anonymous;
  }

  private synchronized ClientAccount openAnonymous() {
    ClientAccount account = anonymous;
    if (account == null) {
      account = open("anonymous", "anonymous", userGroups);
      anonymous = account;
    }
    return account;
  }

  /** Opens the account of a connection. The caller must {@link #close} it. */
  public synchronized ClientAccount openConnection(@Nullable SocketAddress remote) {
    if (remote instanceof InetSocketAddress inet && inet.getAddress() != null) {
      String host = inet.getAddress().getHostAddress();
      return open(
          (host.contains(":") ? "[" + host + "]" : host) + ":" + inet.getPort(), host, hostGroups);
    }
    return open("unix", "unix", hostGroups);
  }

  /**
   * Returns the account of a user.
   *
   * @param exists tests whether there is a user of a name; the accounts of deleted users are closed
   *     from time to time
   */
  public ClientAccount user(String name, Predicate<String> exists) {
    ClientAccount account = users.get(name);
    return account != null ? account : openUser(name, exists);
  }

  private synchronized ClientAccount openUser(String name, Predicate<String> exists) {
    if (users.size() >= nextUserCheck) {
      for (String user : users.keySet()) {
        if (!exists.test(user)) {
          close(Objects.requireNonNull(users.remove(user)));
        }
      }
      nextUserCheck = Math.max(MAX_GROUPS, 2 * users.size());
    }
    Map<String, Group> groups = userGroups;
    return users.computeIfAbsent(
        name, absent -> open(USER_PREFIX + name, USER_PREFIX + name, groups));
  }

  private synchronized ClientAccount open(
      String name, String groupName, Map<String, Group> groups) {
    Group group = groups.get(groupName);
    if (group == null) {
      group = evictIdleGroup(groups) ? groups.computeIfAbsent(groupName, Group::new) : other;
    }
    ClientAccount account = new ClientAccount(name);
    group.openAccounts++;
    open.put(account, group);
    return account;
  }

  /** Returns whether a group can be added, after evicting one if necessary. */
  private static boolean evictIdleGroup(Map<String, Group> groups) {
    Iterator<Group> oldestFirst = groups.values().iterator();
    while (groups.size() >= MAX_GROUPS && oldestFirst.hasNext()) {
      if (oldestFirst.next().openAccounts == 0) {
        oldestFirst.remove();
      }
    }
    return groups.size() < MAX_GROUPS;
  }

  /** Closes an account, and keeps its totals in those of its group. */
  public synchronized void close(ClientAccount account) {
    Group group = open.remove(account);
    if (group != null) {
      group.openAccounts--;
      for (Usage quantity : Usage.ALL) {
        group.closed.add(quantity, quantity.isTotal() ? account.get(quantity) : 0);
      }
    }
  }

  /** Returns the open accounts, in no particular order. */
  public synchronized List<ClientAccount> accounts() {
    return List.copyOf(open.keySet());
  }

  /** Returns the current sums of each group, in a new account with the group's name. */
  public synchronized List<ClientAccount> groupTotals() {
    Map<Group, ClientAccount> totals = new LinkedHashMap<>();
    userGroups.values().forEach(group -> addTo(totals, group, group.closed));
    hostGroups.values().forEach(group -> addTo(totals, group, group.closed));
    addTo(totals, other, other.closed);
    open.forEach((account, group) -> addTo(totals, group, account));
    return List.copyOf(totals.values());
  }

  /** Like {@link #groupTotals}, with one group named "users" in place of those that name a user. */
  public List<ClientAccount> totalsWithoutUserNames() {
    Map<String, ClientAccount> totals = new LinkedHashMap<>();
    for (ClientAccount group : groupTotals()) {
      ClientAccount total =
          totals.computeIfAbsent(
              group.name().startsWith(USER_PREFIX) ? "users" : group.name(), ClientAccount::new);
      Usage.ALL.forEach(quantity -> total.add(quantity, group.get(quantity)));
    }
    return List.copyOf(totals.values());
  }

  private static void addTo(Map<Group, ClientAccount> totals, Group group, ClientAccount account) {
    ClientAccount total =
        totals.computeIfAbsent(group, absent -> new ClientAccount(group.closed.name()));
    Usage.ALL.forEach(quantity -> total.add(quantity, account.get(quantity)));
  }
}
