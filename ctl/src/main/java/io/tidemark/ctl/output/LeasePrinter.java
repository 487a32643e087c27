package io.tidemark.ctl.output;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.LeaseGrantResponse;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.api.etcdserverpb.LeaseLeasesResponse;
import io.tidemark.api.etcdserverpb.LeaseRevokeResponse;
import io.tidemark.api.etcdserverpb.LeaseStatus;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.common.json.JsonText;
import io.tidemark.ctl.cli.GoFormat;
import java.io.PrintStream;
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
          json -> {
            json.name("ID").value(response.getID()).name("TTL").value(response.getTTL());
            json.name("Error").value("");
          });
    }

    @Override
    public void revoke(long id, LeaseRevokeResponse response) {
      out.print(GoJsonEncoder.encode(response) + "\n");
    }

    @Override
    public void timeToLive(LeaseTimeToLiveResponse response, boolean withKeys) {
      printLine(
          response.getHeader(),
          json -> {
            json.name("id").value(response.getID());
            json.name("ttl").value(response.getTTL());
            json.name("granted-ttl").value(response.getGrantedTTL());
            json.name("keys");
            if (response.getKeysCount() == 0) {
              json.nullValue();
            } else {
              JsonText.writeStrings(
                  json, response.getKeysList().stream().map(JsonText::base64).toList());
            }
          });
    }

    @Override
    public void leases(LeaseLeasesResponse response) {
      printLine(
          response.getHeader(),
          json -> {
            json.name("leases").beginArray();
            for (LeaseStatus lease : response.getLeasesList()) {
              json.beginObject().name("id").value(lease.getID()).endObject();
            }
            json.endArray();
          });
    }

    @Override
    public void keepAlive(LeaseKeepAliveResponse response) {
      printLine(
          response.getHeader(),
          json -> json.name("ID").value(response.getID()).name("TTL").value(response.getTTL()));
    }

    private void printLine(ResponseHeader header, JsonText.Content fields) {
      String line =
          JsonText.object(
              json -> {
                GoJsonEncoder.writeFields(json, header);
                fields.writeTo(json);
              });
      out.print(line + "\n");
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
