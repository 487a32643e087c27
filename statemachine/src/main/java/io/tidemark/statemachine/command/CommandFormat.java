package io.tidemark.statemachine.command;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.api.logpb.InternalRaftRequest.KindCase;
import io.tidemark.api.logpb.LogProto;
import java.util.List;

/**
 * Checks that this build understands all of a stored command. A member that ignored a field of
 * {@code log.proto} could diverge from the others. The requests of clients may have unknown fields,
 * which every member ignores. Stateless.
 */
final class CommandFormat {
  private CommandFormat() {}

  /**
   * Checks a command.
   *
   * @throws EntryFormatException if this build does not know its kind or one of its fields
   */
  static void check(InternalRaftRequest command) {
    checkOwnFields(command);
    if (command.hasUser()) {
      checkOwnFields(command.getUser());
    }
    if (command.getKindCase() == KindCase.KIND_NOT_SET) {
      throw new EntryFormatException("a command has no kind");
    }
    FieldDescriptor kind =
        InternalRaftRequest.getDescriptor().findFieldByNumber(command.getKindCase().getNumber());
    if (isDefinedByTheLog(kind)) {
      checkAllFields((Message) command.getField(kind));
    }
    if (command.hasCheckpointLeases()
        && command.getCheckpointLeases().getCheckpointsList().stream()
            .anyMatch(checkpoint -> checkpoint.getMillis() < 0)) {
      throw new EntryFormatException("a lease checkpoint is negative");
    }
  }

  private static void checkAllFields(Message message) {
    checkOwnFields(message);
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (isDefinedByTheLog(field)) {
        Object value = message.getField(field);
        for (Object nested : value instanceof List<?> values ? values : List.of(value)) {
          checkAllFields((Message) nested);
        }
      }
    }
  }

  private static boolean isDefinedByTheLog(FieldDescriptor field) {
    return field.getType() == FieldDescriptor.Type.MESSAGE
        && field.getMessageType().getFile().equals(LogProto.getDescriptor());
  }

  private static void checkOwnFields(Message message) {
    if (message.getUnknownFields().getSerializedSize() > 0) {
      throw new EntryFormatException(
          "%s has the fields %s, which this build does not know"
              .formatted(
                  message.getDescriptorForType().getName(),
                  message.getUnknownFields().asMap().keySet()));
    }
  }
}
