package io.tidemark.server.service;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.logpb.DeleteQuotaCommand;
import io.tidemark.api.logpb.SetQuotaCommand;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.DeleteQuotaRequest;
import io.tidemark.api.tidemarkpb.ListQuotasRequest;
import io.tidemark.api.tidemarkpb.ListQuotasResponse;
import io.tidemark.api.tidemarkpb.Quota;
import io.tidemark.api.tidemarkpb.SetQuotaRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.quota.PrefixQuota;
import io.tidemark.statemachine.quota.QuotaTable;
import io.tidemark.statemachine.quota.QuotaUsage;
import java.util.List;

/** The RPCs of {@code tidemarkpb.Console} that set, delete and list the quotas of prefixes. */
record QuotaRpcs(ServiceContext context) {
  private static final Status NEEDS_UPGRADE =
      Status.FAILED_PRECONDITION.withDescription(
          "etcdserver: quotas need feature level 2; run Tidemark 0.6 on every member, and end a hold with `downgrade cancel`");

  void register(MethodRegistry methodRegistry) {
    methodRegistry
        .add(ConsoleGrpc.getSetQuotaMethod(), context.asRoot(this::set))
        .add(ConsoleGrpc.getDeleteQuotaMethod(), context.asRoot(this::delete))
        .add(ConsoleGrpc.getListQuotasMethod(), this::list);
  }

  private void set(SetQuotaRequest request, Responder responder) {
    SetQuotaCommand.Builder command = SetQuotaCommand.newBuilder().setPrefix(request.getPrefix());
    if (request.hasMaxBytes()) {
      command.setMaxBytes(request.getMaxBytes());
    }
    if (request.hasMaxKeys()) {
      command.setMaxKeys(request.getMaxKeys());
    }
    propose(Command.of(m -> m.setSetQuota(command)), responder);
  }

  private void delete(DeleteQuotaRequest request, Responder responder) {
    propose(
        Command.of(
            m -> m.setDeleteQuota(DeleteQuotaCommand.newBuilder().setPrefix(request.getPrefix()))),
        responder);
  }

  private void propose(Command command, Responder responder) {
    if (context.store().clusterVersion().level().allows(command.kind())) {
      context.writeHandler().propose(command, responder);
    } else {
      responder.fail(EtcdError.NOT_CAPABLE, NEEDS_UPGRADE);
    }
  }

  private void list(ListQuotasRequest request, Responder responder) {
    ReadableKeys readable = new ReadableKeys(KeyRange.prefix(request.getPrefix()));
    context.scan(
        true,
        readable,
        responder,
        view ->
            ListQuotasResponse.newBuilder()
                .setHeader(context.header(view.revision()))
                .addAllQuotas(find(view, request.getPrefix(), readable))
                .build()
                .toByteString());
  }

  /** Returns the quotas that overlap a prefix, and all of whose keys the user may read. */
  static List<Quota> find(ReadView view, ByteString prefix, ReadableKeys readable) {
    return QuotaTable.read(view).stream()
        .filter(quota -> quota.prefix().startsWith(prefix) || prefix.startsWith(quota.prefix()))
        .filter(quota -> readable.encloses(KeyRange.prefix(quota.prefix())))
        .map(QuotaRpcs::toMessage)
        .toList();
  }

  private static Quota toMessage(PrefixQuota quota) {
    QuotaUsage usage = quota.usage();
    return Quota.newBuilder()
        .setPrefix(quota.prefix())
        .setMaxBytes(quota.maxBytes())
        .setMaxKeys(quota.maxKeys())
        .setUsedBytes(usage.bytes())
        .setKeys(usage.keys())
        .setCurrentBytes(usage.currentBytes())
        .setHistoryBytes(usage.historyBytes())
        .setReservedBytes(usage.reservedBytes())
        .setHeadroomBytes(quota.headroomBytes())
        .setCounting(!quota.isCounted())
        .build();
  }
}
