package io.tidemark.ctl.output;

import com.google.protobuf.Message;
import io.tidemark.api.etcdserverpb.LeaseGrantResponse;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.api.etcdserverpb.LeaseLeasesResponse;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import java.io.PrintStream;

/**
 * The {@code protobuf} output format: each response in its wire format, without a delimiter. As in
 * etcdctl, a lease command prints only the header.
 */
public record ProtobufPrinter(PrintStream out) implements Printer {
  @Override
  public void other(Message response) {
    out.writeBytes(response.toByteArray());
    out.flush();
  }

  @Override
  public void grant(LeaseGrantResponse response) {
    other(response.getHeader());
  }

  @Override
  public void timeToLive(LeaseTimeToLiveResponse response, boolean withKeys) {
    other(response.getHeader());
  }

  @Override
  public void leases(LeaseLeasesResponse response) {
    other(response.getHeader());
  }

  @Override
  public void keepAlive(LeaseKeepAliveResponse response) {
    other(response.getHeader());
  }
}
