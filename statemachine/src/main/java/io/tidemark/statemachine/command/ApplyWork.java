package io.tidemark.statemachine.command;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;

/**
 * What a command shows of the work of applying it. Both branches of a transaction count.
 *
 * @param operations the steps that touch at most one key while they are applied
 * @param scans the steps that touch any number of keys: compares and deletions with a range end,
 *     and the revocation of a lease
 */
public record ApplyWork(int operations, int scans) {
  private static final ApplyWork OPERATION = new ApplyWork(1, 0);
  private static final ApplyWork SCAN = new ApplyWork(0, 1);

  public static ApplyWork of(Command command) {
    return switch (command.kind()) {
      case TXN -> of(command.toMessage().getTxn());
      case DELETE_RANGE -> of(command.toMessage().getDeleteRange().getRangeEnd());
      case LEASE_REVOKE -> SCAN;
      default -> OPERATION;
    };
  }

  private static ApplyWork of(TxnRequest txn) {
    ApplyWork work = OPERATION;
    for (Compare compare : txn.getCompareList()) {
      work = work.plus(of(compare.getRangeEnd()));
    }
    for (RequestOp operation : txn.getSuccessList()) {
      work = work.plus(of(operation));
    }
    for (RequestOp operation : txn.getFailureList()) {
      work = work.plus(of(operation));
    }
    return work;
  }

  private static ApplyWork of(RequestOp operation) {
    return switch (operation.getRequestCase()) {
      case REQUEST_DELETE_RANGE -> of(operation.getRequestDeleteRange().getRangeEnd());
      case REQUEST_TXN -> of(operation.getRequestTxn());
      case REQUEST_RANGE, REQUEST_PUT, REQUEST_NOT_SET -> OPERATION;
    };
  }

  private static ApplyWork of(ByteString rangeEnd) {
    return rangeEnd.isEmpty() ? OPERATION : SCAN;
  }

  private ApplyWork plus(ApplyWork other) {
    return new ApplyWork(operations + other.operations, scans + other.scans);
  }
}
