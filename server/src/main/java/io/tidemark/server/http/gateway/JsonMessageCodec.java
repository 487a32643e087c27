package io.tidemark.server.http.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;

/**
 * Converts between protobuf messages and JSON, using protobuf's JSON mapping with the field names
 * of the .proto files: bytes in base64, 64-bit integers as decimal strings, enums by name, and
 * unset fields omitted. Like etcd 3.7, the parser also accepts camel-case names and numeric enum
 * values, and ignores unknown fields and enum names. Stateless.
 */
final class JsonMessageCodec {
  private static final JsonFormat.Printer PRINTER =
      JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();
  private static final JsonFormat.Parser PARSER = JsonFormat.parser().ignoringUnknownFields();

  /**
   * Protobuf's parser builds a tree first, in which each value takes some hundred bytes of heap.
   */
  private static final int MAX_VALUES = 65_536;

  private JsonMessageCodec() {}

  /** Encodes a message as JSON, between an ASCII prefix and suffix. */
  static ByteString encode(String prefix, Message message, String suffix) {
    ByteString.Output out =
        ByteString.newOutput(Math.max(256, message.getSerializedSize() * 3 / 2));
    try (Writer writer = new OutputStreamWriter(out, StandardCharsets.UTF_8)) {
      writer.write(prefix);
      PRINTER.appendTo(message, writer);
      writer.write(suffix);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return out.toByteString();
  }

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
