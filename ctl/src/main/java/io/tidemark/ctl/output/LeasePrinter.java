package io.tidemark.ctl.output;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.LeaseGrantResponse;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.api.etcdserverpb.LeaseLeasesResponse;
import io.tidemark.api.etcdserverpb.LeaseRevokeResponse;
import io.tidemark.api.etcdserverpb.LeaseStatus;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.ctl.cli.GoFormat;
import java.io.PrintStream;
import java.util.Base64;
import java.util.stream.Collectors;

/** Prints lease responses in one output format. Confined to the main thread. */
public interface LeasePrinter {
  void grant(LeaseGrantResponse response);

  void revoke(long id, LeaseRevokeResponse response);

  void timeToLive(LeaseTimeToLiveResponse response, boolean withKeys);

  void leases(LeaseLeasesResponse response);

  void keepAlive(LeaseKeepAliveResponse response);

  /** Formats a lease ID as 16 hex digits. */
  static String formatId(long id) {
    return String.format(java.util.Locale.ROOT, "%016x", id);
  }

  /** The {@code simple}, human-readable format. */
  record Simple(PrintStream out) implements LeasePrinter {
    @Override
    public void grant(LeaseGrantResponse response) {
      printLine(
          "lease " + formatId(response.getID()) + " granted with TTL(" + response.getTTL() + "s)");
    }

    @Override
    public void revoke(long id, LeaseRevokeResponse response) {
      printLine("lease " + formatId(id) + " revoked");
    }

    @Override
    public void timeToLive(LeaseTimeToLiveResponse response, boolean withKeys) {
      if (response.getTTL() < 0 && response.getGrantedTTL() == 0) {
        printLine("lease " + formatId(response.getID()) + " already expired");
        return;
      }
      String keys =
          response.getKeysList().stream()
              .map(ByteString::toStringUtf8)
              .collect(Collectors.joining(" ", ", attached keys([", "])"));
      printLine(
          "lease "
              + formatId(response.getID())
              + " granted with TTL("
              + response.getGrantedTTL()
              + "s), remaining("
              + response.getTTL()
              + "s)"
              + (withKeys ? keys : ""));
    }

    @Override
    public void leases(LeaseLeasesResponse response) {
      printLine("found " + response.getLeasesCount() + " leases");
      response.getLeasesList().forEach(lease -> printLine(formatId(lease.getID())));
    }

    @Override
    public void keepAlive(LeaseKeepAliveResponse response) {
      printLine(
          "lease "
              + formatId(response.getID())
              + " keepalived with TTL("
              + response.getTTL()
              + ")");
    }

    private void printLine(String text) {
      out.print(text + "\n");
      out.flush();
    }
  }

  /**
   * The {@code json} format. As in etcdctl, the header fields are inlined in the top-level object.
   */
  record Json(PrintStream out) implements LeasePrinter {
    @Override
    public void grant(LeaseGrantResponse response) {
      printLine(
          response.getHeader(),
          "\"ID\":" + response.getID() + ",\"TTL\":" + response.getTTL() + ",\"Error\":\"\"");
    }

    @Override
    public void revoke(long id, LeaseRevokeResponse response) {
      out.print(GoJsonEncoder.encode(response) + "\n");
    }

    @Override
    public void timeToLive(LeaseTimeToLiveResponse response, boolean withKeys) {
      String keys =
          response.getKeysCount() == 0
              ? "null"
              : response.getKeysList().stream()
                  .map(key -> Base64.getEncoder().encodeToString(key.toByteArray()))
                  .map(GoJsonEncoder::quote)
                  .collect(Collectors.joining(",", "[", "]"));
      printLine(
          response.getHeader(),
          "\"id\":"
              + response.getID()
              + ",\"ttl\":"
              + response.getTTL()
              + ",\"granted-ttl\":"
              + response.getGrantedTTL()
              + ",\"keys\":"
              + keys);
    }

    @Override
    public void leases(LeaseLeasesResponse response) {
      printLine(
          response.getHeader(),
          response.getLeasesList().stream()
              .map(lease -> "{\"id\":" + lease.getID() + "}")
              .collect(Collectors.joining(",", "\"leases\":[", "]")));
    }

    @Override
    public void keepAlive(LeaseKeepAliveResponse response) {
      printLine(
          response.getHeader(), "\"ID\":" + response.getID() + ",\"TTL\":" + response.getTTL());
    }

    private void printLine(ResponseHeader header, String fields) {
      String json = GoJsonEncoder.encode(header);
      out.print(json.substring(0, json.length() - 1) + "," + fields + "}\n");
      out.flush();
    }
  }

  /** The {@code fields} format, with one line per field. */
  record Fields(PrintStream out) implements LeasePrinter {
    @Override
    public void grant(LeaseGrantResponse response) {
      printHeader(response.getHeader());
      printField("ID", response.getID());
      printField("TTL", response.getTTL());
    }

    @Override
    public void revoke(long id, LeaseRevokeResponse response) {
      printHeader(response.getHeader());
    }

    @Override
    public void timeToLive(LeaseTimeToLiveResponse response, boolean withKeys) {
      printHeader(response.getHeader());
      printField("ID", response.getID());
      printField("TTL", response.getTTL());
      printField("GrantedTTL", response.getGrantedTTL());
      response.getKeysList().forEach(key -> printField("Key", GoFormat.quote(key)));
    }

    @Override
    public void leases(LeaseLeasesResponse response) {
      printHeader(response.getHeader());
      for (LeaseStatus lease : response.getLeasesList()) {
        printField("ID", lease.getID());
      }
    }

    @Override
    public void keepAlive(LeaseKeepAliveResponse response) {
      printHeader(response.getHeader());
      printField("ID", response.getID());
      printField("TTL", response.getTTL());
    }

    private void printHeader(ResponseHeader header) {
      printField("ClusterID", Long.toUnsignedString(header.getClusterId()));
      printField("MemberID", Long.toUnsignedString(header.getMemberId()));
      printField("Revision", header.getRevision());
      printField("RaftTerm", Long.toUnsignedString(header.getRaftTerm()));
    }

    private void printField(String name, Object value) {
      out.print("\"" + name + "\" : " + value + "\n");
      out.flush();
    }
  }
}
