package io.tidemark.it.differential;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeRequest.SortOrder;
import io.tidemark.api.etcdserverpb.RangeRequest.SortTarget;

/** Generates random Range, Put, DeleteRange and Compact requests. */
final class RandomKvRequests {
  /** A value that exceeds the request size limit. */
  private static final ByteString OVERSIZED_VALUE =
      ByteString.copyFrom(new byte[DifferentialRun.MAX_REQUEST_BYTES + 1]);

  private final GeneratorState state;

  RandomKvRequests(GeneratorState state) {
    this.state = state;
  }

  RangeRequest range() {
    RangeRequest.Builder range = RangeRequest.newBuilder().setKey(state.key());
    if (state.chancePercent(75)) {
      range.setRangeEnd(state.rangeEnd());
    }
    if (state.chancePercent(40)) {
      range.setRevision(state.revision());
    }
    if (state.chancePercent(50)) {
      range.setLimit(state.nextInt(11) - 2L);
    }
    if (state.chancePercent(50)) {
      range.setSortTargetValue(state.nextInt(SortTarget.VALUE_VALUE + 1));
      range.setSortOrderValue(state.nextInt(SortOrder.DESCEND_VALUE + 1));
    }
    if (state.chancePercent(30)) {
      addRevisionFilters(range);
    }
    return range
        .setSerializable(state.chancePercent(30))
        .setKeysOnly(state.chancePercent(20))
        .setCountOnly(state.chancePercent(10))
        .build();
  }

  private void addRevisionFilters(RangeRequest.Builder range) {
    if (state.chancePercent(40)) {
      range.setMinModRevision(state.revision());
    }
    if (state.chancePercent(40)) {
      range.setMaxModRevision(state.revision());
    }
    if (state.chancePercent(40)) {
      range.setMinCreateRevision(state.revision());
    }
    if (state.chancePercent(40)) {
      range.setMaxCreateRevision(state.revision());
    }
  }

  /** Returns a Range request with an unknown sort order or sort target. */
  RangeRequest rangeWithInvalidSort() {
    RangeRequest.Builder range = range().toBuilder();
    return (state.chancePercent(50) ? range.setSortOrderValue(7) : range.setSortTargetValue(7))
        .build();
  }

  PutRequest put() {
    PutRequest.Builder put =
        PutRequest.newBuilder().setKey(state.key()).setPrevKv(state.chancePercent(30));
    boolean ignoreValue = state.chancePercent(10);
    if (!ignoreValue || state.chancePercent(20)) {
      put.setValue(state.value());
    }
    boolean ignoreLease = state.chancePercent(10);
    if (ignoreLease ? state.chancePercent(20) : state.chancePercent(30)) {
      put.setLease(state.anyLease());
    }
    return put.setIgnoreValue(ignoreValue).setIgnoreLease(ignoreLease).build();
  }

  PutRequest oversizedPut() {
    return put().toBuilder().setIgnoreValue(false).setValue(OVERSIZED_VALUE).build();
  }

  DeleteRangeRequest deleteRange() {
    DeleteRangeRequest.Builder delete =
        DeleteRangeRequest.newBuilder().setKey(state.key()).setPrevKv(state.chancePercent(40));
    if (state.chancePercent(35)) {
      delete.setRangeEnd(state.rangeEnd());
    }
    return delete.build();
  }

  CompactionRequest compact() {
    return CompactionRequest.newBuilder()
        .setRevision(
            state.safeCompactRevision(
                state.chancePercent(30) ? state.revision() : state.readableRevision()))
        .setPhysical(state.chancePercent(30))
        .build();
  }
}
