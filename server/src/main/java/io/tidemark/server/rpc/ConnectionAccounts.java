package io.tidemark.server.rpc;

import io.grpc.Attributes;
import io.tidemark.api.flow.ClientAccount;
import io.tidemark.api.flow.Flow;
import io.tidemark.api.flow.Priority;

/** The accounts to which the calls of one connection are charged. Thread-safe. */
public final class ConnectionAccounts {
  private final ClientAccount own;
  private volatile ClientAccount lastCaller;

  public ConnectionAccounts(ClientAccount own) {
    this.own = own;
    this.lastCaller = own;
  }

  /** Returns the accounts of a call's connection. Calls without a connection share one account. */
  public static ConnectionAccounts of(Attributes attributes) {
    ConnectionAccounts accounts = attributes.get(CallAttributes.ACCOUNTS);
    return accounts != null
        ? accounts
        : new ConnectionAccounts(Flow.shared(Priority.NORMAL).client());
  }

  /** Returns the account for the calls that no user makes. */
  public ClientAccount own() {
    return own;
  }

  /**
   * Returns the account of the previous call. The transport charges it for the memory of a call
   * that has not been authenticated yet, so that a user cannot take a larger share by opening more
   * connections.
   */
  public ClientAccount lastCaller() {
    return lastCaller;
  }

  void setLastCaller(ClientAccount account) {
    lastCaller = account;
  }
}
