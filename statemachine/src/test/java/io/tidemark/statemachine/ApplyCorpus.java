package io.tidemark.statemachine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.CompactionHold;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.EventFilter;
import io.tidemark.mvcc.history.HistoryCursor;
import io.tidemark.mvcc.history.RevisionFragment;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.command.EntryFormatException;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.statemachine.lease.LeaseChanges;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.zip.CRC32C;

/**
 * The format of the apply corpus: encoded Raft log entries with the outcomes that a feature level
 * gives them. A level has one directory, with the file {@value #HEADER} and one file per section.
 *
 * <p>A section is a log that is applied to an empty store, in term 1 and from index 0. Blank lines
 * separate its entries, and its last block describes the resulting store. A line starts with:
 *
 * <ul>
 *   <li>{@code #} for a comment;
 *   <li>{@code >} for bytes of the entry in hex, where {@code 0a0b*3} stands for {@code
 *       0a0b0a0b0a0b}. The entry's header and each command start a new line;
 *   <li>{@code <} for an outcome: one line per command, followed by the entry's other effects. Long
 *       data is given as {@code size/CRC32C}. An incomplete response is followed by the one that is
 *       read from the history.
 * </ul>
 */
final class ApplyCorpus {
  static final String HEADER = "header.txt";

  static final String CHANGED =
      "A change of apply behavior needs a new feature level: members of different releases would"
          + " diverge on the same log. Keep the old behavior at the existing levels, add a"
          + " FeatureLevel, and run ApplyCorpusGenerator for it. Never edit a released corpus.";

  private static final HexFormat HEX = HexFormat.of();
  private static final int MAX_LITERAL_RESPONSE_BYTES = 32;
  private static final int MAX_PATTERN_BYTES = 40;
  private static final int LINE_WIDTH = 100;
  private static final long FRAGMENT_BYTES = 32 << 20;

  private static final EventFilter ALL_EVENTS =
      new EventFilter() {
        @Override
        public boolean matches(ByteString key, boolean deletion) {
          return true;
        }

        @Override
        public boolean needsPrevKv(ByteString key, boolean deletion) {
          return true;
        }
      };

  private ApplyCorpus() {}

  /** An entry and its outcome or, in the last block of a section, only the state of the store. */
  record Block(String comment, List<String> hex, List<String> outcome) {
    ByteString bytes() {
      StringBuilder bytes = new StringBuilder();
      for (String token : String.join(" ", hex).split(" ", -1)) {
        String[] parts = token.split("\\*", -1);
        int count = parts.length == 1 ? 1 : Integer.parseInt(parts[1]);
        bytes.append(new String(HEX.parseHex(parts[0]), ISO_8859_1).repeat(count));
      }
      return ByteString.copyFrom(bytes.toString(), ISO_8859_1);
    }

    String format() {
      StringBuilder text = new StringBuilder("# " + comment + "\n");
      hex.forEach(line -> text.append("> ").append(line).append('\n'));
      outcome.forEach(line -> text.append("< ").append(line).append('\n'));
      return text.toString();
    }
  }

  /** Returns the directory of a level, relative to the module. */
  static Path directory(FeatureLevel level) {
    return Path.of("src/test/resources/apply-corpus/level-" + level.number());
  }

  static String header(FeatureLevel level, List<String> sections) {
    return String.join(
        "\n",
        "# Written by ApplyCorpusGenerator; never edit. ApplyCorpus describes the format.",
        "level " + level.number(),
        "release " + level.release(),
        "kinds " + kindCodes(level),
        level.limits().toString().replaceAll(".*\\[|]", "").replace(", ", "\n").replace('=', ' '),
        "sections " + String.join(" ", sections) + "\n");
  }

  static Set<Integer> kindCodes(FeatureLevel level) {
    Set<Integer> codes = new TreeSet<>();
    level.commandKinds().forEach(kind -> codes.add(kind.getNumber()));
    return codes;
  }

  static List<String> sections(FeatureLevel level) throws IOException {
    List<String> header = Files.readAllLines(directory(level).resolve(HEADER));
    return List.of(select(header, "sections ").get(0).split(" ", -1));
  }

  static List<Block> read(FeatureLevel level, String section) throws IOException {
    String text = String.join("\n", Files.readAllLines(directory(level).resolve(section + ".txt")));
    return Arrays.stream(text.split("\n\n", -1))
        .map(block -> block.lines().toList())
        .map(lines ->
            new Block(select(lines, "# ").get(0), select(lines, "> "), select(lines, "< ")))
        .toList();
  }

  private static List<String> select(List<String> lines, String prefix) {
    return lines.stream()
        .filter(line -> line.startsWith(prefix))
        .map(line -> line.substring(prefix.length()))
        .toList();
  }

  /**
   * Applies a section to a new store, and fails at the first outcome that differs.
   *
   * @param restart whether to reopen the store in the middle of the section
   */
  static void replay(FeatureLevel level, String section, SupportedLevels build, boolean restart)
      throws IOException {
    List<Block> blocks = read(level, section);
    try (StateMachineFixture fixture = new StateMachineFixture(build)) {
      for (int index = 0; index < blocks.size(); index++) {
        if (restart && index == blocks.size() / 2) {
          fixture.reopen();
        }
        Block block = blocks.get(index);
        assertEquals(
            block.outcome(),
            block.hex().isEmpty() ? state(fixture.store()) : apply(fixture, index, block.bytes()),
            "%s%nLevel %d, section %s, \"%s\""
                .formatted(CHANGED, level.number(), section, block.comment()));
      }
    }
  }

  /** Applies an entry and describes its outcome. */
  static List<String> apply(StateMachineFixture fixture, long index, ByteString entry) {
    AppliedEntry applied;
    List<String> lines = new ArrayList<>();
    try (CompactionHold hold = fixture.store().holdCompaction()) {
      applied = fixture.stateMachine().apply(1, index, entry);
      for (CommandResult result : applied.results()) {
        String line = describe(result);
        if (result instanceof CommandResult.Success success && !success.complete()) {
          Command command = EntryCodec.decode(entry).commands().get(lines.size());
          CommandResult completed =
              StateMachineFixture.complete(command, result, fixture.store(), hold);
          line += " completed=" + describe(((CommandResult.Success) completed).response());
        }
        lines.add(line);
      }
    } catch (EntryFormatException e) {
      fixture.reopen();
      return List.of("malformed");
    }
    if (lines.isEmpty()) {
      lines.add("no results");
    }
    if (!applied.batches().isEmpty()) {
      Hash events = new Hash();
      applied.batches().forEach(batch -> addEvents(events, batch, fixture.store()));
      lines.add("events " + events);
    }
    if (applied.compactRevision() != 0) {
      lines.add("compacted " + applied.compactRevision());
    }
    LeaseChanges leases = applied.leases();
    if (!leases.equals(LeaseChanges.NONE)) {
      lines.add(
          "leases granted=%s revoked=%s expired=%d"
              .formatted(leases.granted(), leases.revoked(), leases.expired()));
    }
    if (applied.membersChanged()) {
      lines.add("members changed");
    }
    return lines;
  }

  private static String describe(CommandResult result) {
    if (!(result instanceof CommandResult.Success success)) {
      return "rejected " + StateMachineFixture.error(result).name();
    }
    return "ok revision=%d response=%s".formatted(success.revision(), describe(success.response()));
  }

  private static String describe(ByteString response) {
    return response.size() <= MAX_LITERAL_RESPONSE_BYTES
        ? HEX.formatHex(response.toByteArray())
        : new Hash().add(response).toString();
  }

  /** Whether a batch is loaded depends on caches, so a watcher's view of it is hashed instead. */
  private static void addEvents(Hash hash, RevisionBatch batch, MvccStore store) {
    if (batch.isLoaded()) {
      batch.changes().forEach(hash::add);
      return;
    }
    try (ReadView view = store.view();
        HistoryCursor cursor = view.history(batch.revision(), ALL_EVENTS, FRAGMENT_BYTES)) {
      int sub = 0;
      do {
        RevisionFragment fragment = cursor.readFragment(sub);
        fragment.batch().changes().forEach(hash::add);
        sub = fragment.nextSub();
      } while (sub != 0);
    }
  }

  /** Describes the keys with their history, the size that the quota counts, and every table. */
  static List<String> state(MvccStore store) {
    if (store.compactRevision() > 0) {
      store.physicalCompaction(store.compactRevision()).join(); // changes the logical size
    }
    List<String> lines = new ArrayList<>();
    try (ReadView view = store.view()) {
      lines.add(
          "revision=%d compacted=%d hash=%08x bytes=%d"
              .formatted(
                  view.revision(),
                  view.compactRevision(),
                  view.hash(view.revision()).hash(),
                  store.logicalBytes()));
      for (SystemTable table : SystemTable.values()) {
        Hash rows = new Hash();
        view.tableScan(table, (key, row) -> rows.add(key).add(row));
        // Empty tables are omitted, so that a later level can add a table.
        if (rows.size > 0) {
          lines.add("table " + table + " " + rows);
        }
      }
    }
    return lines;
  }

  /** Formats bytes as the lines of {@link Block#hex}. */
  static List<String> toHex(ByteString data) {
    byte[] bytes = data.toByteArray();
    List<String> lines = new ArrayList<>();
    StringBuilder line = new StringBuilder();
    boolean afterRun = false;
    for (int at = 0; at < bytes.length; ) {
      int pattern = 1;
      int count = 1;
      for (int size = 1; size <= MAX_PATTERN_BYTES && at + size < bytes.length; size++) {
        int equal = Arrays.mismatch(bytes, at, bytes.length, bytes, at + size, bytes.length);
        if (equal / size * size > Math.max(3, (count - 1) * pattern)) {
          pattern = size;
          count = 1 + equal / size;
        }
      }
      String token = HEX.formatHex(bytes, at, at + pattern) + (count > 1 ? "*" + count : "");
      if (line.length() + token.length() + "> ".length() >= LINE_WIDTH) {
        lines.add(line.toString());
        line.setLength(0);
      } else if (!line.isEmpty() && (afterRun || count > 1)) {
        line.append(' ');
      }
      line.append(token);
      afterRun = count > 1;
      at += pattern * count;
    }
    lines.add(line.toString());
    return lines;
  }

  /** The total size and the checksum of a sequence of byte strings. */
  private static final class Hash {
    private final CRC32C crc = new CRC32C();
    private long size;

    Hash add(ByteString bytes) {
      crc.update(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.size()).array());
      bytes.asReadOnlyByteBufferList().forEach(crc::update);
      size += bytes.size();
      return this;
    }

    void add(Change change) {
      KeyValue previous = change.previous();
      crc.update(change.deletion() ? 1 : 0);
      add(change.current().toByteString());
      add(previous == null ? ByteString.EMPTY : previous.toByteString());
    }

    @Override
    public String toString() {
      return "%d/%08x".formatted(size, crc.getValue());
    }
  }
}
