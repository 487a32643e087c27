package io.tidemark.server.http.gateway;

import com.google.gson.JsonPrimitive;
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
 * Messages as JSON and back, in protobuf's mapping with the names of the .proto files: bytes in
 * base64, 64-bit numbers as decimal strings, enums by name, fields without a value left out. Input
 * takes camel case too, enums by number, and ignores unknown fields and enum names, as etcd 3.7
 * does. Stateless.
 */
final class JsonMessageCodec {
  private static final JsonFormat.Printer PRINTER =
      JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();
  private static final JsonFormat.Parser PARSER = JsonFormat.parser().ignoringUnknownFields();

  private JsonMessageCodec() {}

  /** A text in quotes. */
  static String quote(String text) {
    return new JsonPrimitive(text).toString();
  }

  /** The message as JSON between two pieces of ASCII text. */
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
   * Reads a message.
   *
   * @param prototype a message of the kind
   */
  static Message decode(String json, Message prototype) throws BadRequestException {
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
