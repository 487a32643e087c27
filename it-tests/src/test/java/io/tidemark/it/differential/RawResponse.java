package io.tidemark.it.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.Status;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The final status of a call, and the messages received before it.
 *
 * @param description the status description; empty if there is none
 * @param messages the serialized response messages
 */
record RawResponse(Status.Code code, String description, List<ByteString> messages) {
  RawResponse {
    messages = List.copyOf(messages);
  }

  static RawResponse of(Status status, List<ByteString> messages) {
    String description = status.getDescription();
    return new RawResponse(status.getCode(), description == null ? "" : description, messages);
  }

  boolean isOk() {
    return code == Status.Code.OK;
  }

  RawResponse withMessages(List<ByteString> newMessages) {
    return new RawResponse(code, description, newMessages);
  }

  /** Returns a human-readable form, with the messages parsed where possible. */
  String format(DifferentialRpc rpc) {
    String formatted =
        messages.stream().map(raw -> formatMessage(rpc, raw)).collect(Collectors.joining());
    return code + " " + description + " {" + formatted + "}";
  }

  private static String formatMessage(DifferentialRpc rpc, ByteString raw) {
    try {
      Message message = (Message) rpc.responsePrototype().getParserForType().parseFrom(raw);
      return TextFormat.printer().emittingSingleLine(true).printToString(message);
    } catch (InvalidProtocolBufferException e) {
      return "unreadable " + TextFormat.escapeBytes(raw);
    }
  }
}
