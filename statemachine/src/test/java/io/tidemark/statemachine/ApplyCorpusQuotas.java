package io.tidemark.statemachine;

import static io.tidemark.api.errors.EtcdError.DUPLICATE_KEY;
import static io.tidemark.api.errors.EtcdError.INVALID_QUOTA;
import static io.tidemark.api.errors.EtcdError.PREFIX_BYTES_EXCEEDED;
import static io.tidemark.api.errors.EtcdError.PREFIX_KEYS_EXCEEDED;
import static io.tidemark.api.errors.EtcdError.QUOTA_NESTED;
import static io.tidemark.api.errors.EtcdError.QUOTA_NOT_FOUND;
import static io.tidemark.api.errors.EtcdError.TOO_MANY_REQUESTS;
import static io.tidemark.statemachine.ApplyCorpusCommands.remove;
import static io.tidemark.statemachine.ApplyCorpusCommands.transaction;
import static io.tidemark.statemachine.ApplyCorpusCommands.write;
import static io.tidemark.statemachine.ApplyCorpusSection.OK;
import static io.tidemark.statemachine.QuotaCommands.deleteQuota;
import static io.tidemark.statemachine.QuotaCommands.setQuota;
import static io.tidemark.statemachine.testing.TestRequests.OPEN_END;
import static io.tidemark.statemachine.testing.TestRequests.compact;
import static io.tidemark.statemachine.testing.TestRequests.delete;
import static io.tidemark.statemachine.testing.TestRequests.op;
import static io.tidemark.statemachine.testing.TestRequests.put;

import io.tidemark.statemachine.command.Command;
import java.util.List;

/** The scenario from which {@link ApplyCorpusGenerator} records the rules of quotas. */
final class ApplyCorpusQuotas {
  private ApplyCorpusQuotas() {}

  static void quotas(ApplyCorpusSection log) {
    log.accept("a key that is older than its quota", write("a/old", "1"), write("a/old", "2"));
    log.accept("set", setQuota("a/", 100_000, 4), setQuota("b".repeat(256), 1L << 60, 0));
    log.reject("nest", QUOTA_NESTED, setQuota("a", 1, 0), setQuota("a/b", 1, 0));
    log.reject(
        "invalid",
        INVALID_QUOTA,
        setQuota("", 1, 0),
        setQuota("c".repeat(257), 1, 0),
        setQuota("c", 0, 0),
        setQuota("c", 1, -1),
        setQuota("c", (1L << 60) + 1, 0));
    log.reject("delete a missing quota", QUOTA_NOT_FOUND, deleteQuota("a"));
    Command count = log.count();
    log.accept(
        "a write overtakes the count, which is applied once", write("a/1", ""), count, count);
    log.reject(
        "change a key twice",
        DUPLICATE_KEY,
        transaction(op(put("a/1", "")), op(delete("a", OPEN_END))));
    log.entry(
        "fill the last byte",
        List.of(PREFIX_BYTES_EXCEEDED, OK, PREFIX_BYTES_EXCEEDED),
        write("a/2", "v".repeat(99_609)),
        write("a/2", "v".repeat(99_608)),
        write("a/3", ""));
    log.entry(
        "an update may grow by 4 KiB, and take half of the headroom, which grows to four times its size",
        List.of(PREFIX_BYTES_EXCEEDED, OK, PREFIX_BYTES_EXCEEDED, OK),
        write("a/1", "v".repeat(4097)),
        write("a/1", "v".repeat(4096)),
        write("a/1", "v".repeat(3059)),
        write("a/1", "v".repeat(3058)));
    log.accept(
        "delete and compact", remove(delete("a/2")), Command.of(m -> m.setCompact(compact(8))));
    log.reject("the room returns with the count", PREFIX_BYTES_EXCEEDED, write("a/2", ""));
    log.accept("count", log.count(), write("a/2", ""), write("a/3", ""));
    log.reject("too many keys", PREFIX_KEYS_EXCEEDED, write("a/4", ""));
    log.accept("delete the quota", deleteQuota("a/"), write("a/4", ""));
    log.accept("a large value", write("c", "v".repeat((int) log.limits().maxSupersededBytes())));
    log.entry("a full entry", List.of(OK, TOO_MANY_REQUESTS), write("c", ""), count);
  }
}
