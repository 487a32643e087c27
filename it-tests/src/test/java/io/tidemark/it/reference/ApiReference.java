package io.tidemark.it.reference;

import static io.tidemark.it.reference.Reflection.call;

import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.server.http.gateway.GatewayHandler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Generates the tables of RPCs and errors. */
final class ApiReference {
  /** The compiled descriptors have no comments, so the definitions are read from their source. */
  private static final Pattern DEFINITION =
      Pattern.compile(
          "(?m)^package (?<package>[\\w.]+);|^service (?<service>\\w+)"
              + "|(?<comment>(?:^ *//.*\\n)*) *rpc (?<rpc>\\w+)\\((?<in>.*?)\\) returns \\((?<out>.*?)\\)");

  private ApiReference() {}

  /** Returns a section for each service of a {@code .proto} file. */
  static String rpcs(Path proto) throws IOException, ReflectiveOperationException {
    Map<String, String> paths = gatewayPaths();
    StringBuilder text = new StringBuilder();
    String protoPackage = "";
    String service = "";
    Matcher definition = DEFINITION.matcher(Files.readString(proto));
    while (definition.find()) {
      if (definition.group("package") != null) {
        protoPackage = definition.group("package");
      } else if (definition.group("service") != null) {
        service = protoPackage + "." + definition.group("service");
        text.append("\n### ").append(definition.group("service")).append("\n\n");
        text.append("The full name of the service is `").append(service).append("`.\n\n");
        text.append(Markdown.header("RPC", "Request and response", "Gateway path", "Description"));
      } else {
        text.append(
            Markdown.row(
                Markdown.code(definition.group("rpc")),
                Markdown.code(definition.group("in"))
                    + "<br>"
                    + Markdown.code(definition.group("out")),
                paths.getOrDefault(service + "/" + definition.group("rpc"), ""),
                Markdown.text(definition.group("comment").replace("//", ""))));
      }
    }
    return text.toString();
  }

  static String errors() throws ReflectiveOperationException {
    StringBuilder text = new StringBuilder(Markdown.header("Message", "gRPC code", "HTTP status"));
    for (EtcdError error : EtcdError.values()) {
      Status.Code code = Status.fromCodeValue(error.code()).getCode();
      Object http = call(Reflection.type("server.http.gateway.JsonErrors"), "httpStatus", code);
      text.append(Markdown.row(error.message(), Markdown.code(code.name()), String.valueOf(http)));
    }
    return text.toString();
  }

  /** Returns the gateway's paths by the full name of their RPC, without the legacy prefix. */
  private static Map<String, String> gatewayPaths() throws ReflectiveOperationException {
    Map<String, String> methodByPath = new TreeMap<>();
    Map<?, ?> prefixes = (Map<?, ?>) Reflection.field(GatewayHandler.class, "ROUTES_BY_PREFIX");
    for (Map.Entry<?, ?> prefix : prefixes.entrySet()) {
      for (Map.Entry<?, ?> route : ((Map<?, ?>) prefix.getValue()).entrySet()) {
        methodByPath.put(
            (String) prefix.getKey() + route.getKey(), (String) call(route.getValue(), "method"));
      }
    }
    methodByPath.keySet().removeIf(path -> path.startsWith("/v3beta/"));
    Map<String, String> paths = new TreeMap<>();
    methodByPath.forEach(
        (path, method) -> paths.merge(method, Markdown.code(path), (a, b) -> a + "<br>" + b));
    return paths;
  }
}
