package io.tidemark.server.service;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.api.tidemarkpb.FormatRequest;
import io.tidemark.api.tidemarkpb.FormatResponse;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyVersion;
import io.tidemark.values.Line;
import io.tidemark.values.Meter;
import io.tidemark.values.Values;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Turns a version of a key, or its change, into the lines that the console shows. Stateless. */
final class VersionFormatter {
  private static final int MAX_OBJECT_LINES = 4000;
  private static final int MAX_DIFF_LINES = 400;

  private VersionFormatter() {}

  /**
   * Returns the response without a header.
   *
   * @throws CancellationException once {@code isCancelled} holds
   */
  static FormatResponse.Builder format(
      ReadView view, FormatRequest request, BooleanSupplier isCancelled) {
    List<KeyVersion> versions = new ArrayList<>(2);
    view.forEachVersion(
        request.getKey(),
        request.getRevision() + 1,
        version -> versions.add(version) && versions.size() < 2 && request.getDiff());
    Values values = new Values(new CallMeter(view, isCancelled), request.getShowSecrets());
    FormatResponse.Builder response = FormatResponse.newBuilder();
    for (KeyVersion version : versions) {
      ByteString value = valueOf(version.kv());
      response.setSecret(response.getSecret() || (value != null && values.isSecret(value)));
    }
    for (Line line : lines(values, request, versions)) {
      response.addLinesBuilder().setSign(line.kind().sign()).setText(line.text());
    }
    return response;
  }

  private static List<Line> lines(Values values, FormatRequest request, List<KeyVersion> versions) {
    if (versions.isEmpty() || versions.get(0).revision() != request.getRevision()) {
      return List.of(new Line(Line.Kind.NOTE, "this version has been compacted, or never existed"));
    }
    KeyValue kv = versions.get(0).kv();
    ByteString after = valueOf(kv);
    if (!request.getDiff()) {
      return after == null ? List.of() : values.kubernetesObject(after, MAX_OBJECT_LINES);
    }
    if (kv != null && kv.getVersion() == 1) {
      return values.diff(null, after, MAX_DIFF_LINES);
    }
    ByteString before = versions.size() == 2 ? valueOf(versions.get(1).kv()) : null;
    return before == null
        ? List.of(new Line(Line.Kind.NOTE, "the previous version has been compacted"))
        : values.diff(before, after, MAX_DIFF_LINES);
  }

  private static @Nullable ByteString valueOf(@Nullable KeyValue kv) {
    return kv == null ? null : kv.getValue();
  }

  private record CallMeter(ReadView view, BooleanSupplier isCancelled) implements Meter {
    @Override
    public void reserveHeap(long bytes) {
      view.reserveResponseBytes(bytes);
    }

    @Override
    public void work(long steps) {
      if (isCancelled.getAsBoolean()) {
        throw new CancellationException();
      }
    }
  }
}
