package io.tidemark.ctl.command.cluster;

import com.google.protobuf.Value;
import com.google.protobuf.util.JsonFormat;
import java.io.IOException;
import java.util.List;

/** A part of a response of Kubernetes. An absent field reads as empty or 0, as it does in Go. */
record KubernetesObject(Value json) {
  static KubernetesObject parse(String text) throws IOException {
    Value.Builder json = Value.newBuilder();
    JsonFormat.parser().merge(text, json);
    return new KubernetesObject(json.build());
  }

  /** Returns the value at a path of field names, which are separated by dots. */
  Value at(String path) {
    Value value = json;
    for (String field : path.split("\\.", -1)) {
      value = value.getStructValue().getFieldsOrDefault(field, Value.getDefaultInstance());
    }
    return value;
  }

  String string(String path) {
    return at(path).getStringValue();
  }

  int number(String path) {
    return (int) at(path).getNumberValue();
  }

  List<KubernetesObject> items(String path) {
    return at(path).getListValue().getValuesList().stream().map(KubernetesObject::new).toList();
  }
}
