package io.tidemark.server.http.gateway;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;

/**
 * Parses requests from JSON, using protobuf's JSON mapping with the field names of the .proto
 * files. Like etcd 3.7, the parser also accepts camel-case names and numeric enum values, and
 * ignores unknown fields and enum names. Stateless.
 */
final class JsonMessageCodec {
  private static final JsonFormat.Parser PARSER = JsonFormat.parser().ignoringUnknownFields();

  /**
   * Protobuf's parser builds a tree first, in which each value takes some hundred bytes of heap.
   */
  private static final int MAX_VALUES = 65_536;

  private JsonMessageCodec() {}

  /**
   * Parses a message from JSON.
   *
   * @param prototype any instance of the message type
   */
  static Message decode(String json, Message prototype) throws BadRequestException {
    // Every value but the first follows one of these characters, none of which occurs in base64.
    if (json.chars().filter(c -> c == ',' || c == ';' || c == '[' || c == '{').count()
        > MAX_VALUES) {
      throw new BadRequestException(
          "request has more than " + MAX_VALUES + " JSON values: split it, or use gRPC");
    }
    JsonNumberValidator.validate(json, prototype.getDescriptorForType());
    Message.Builder message = prototype.newBuilderForType();
    try {
      PARSER.merge(json, message);
      return message.build();
    } catch (InvalidProtocolBufferException e) {
      throw new BadRequestException(String.valueOf(e.getMessage()));
    }
  }
}
