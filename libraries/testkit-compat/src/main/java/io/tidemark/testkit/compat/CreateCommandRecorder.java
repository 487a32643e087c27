package io.tidemark.testkit.compat;

import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.PortBinding;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Stores the properties of Docker's create command, whose implementation needs a Docker client. */
final class CreateCommandRecorder implements InvocationHandler {
  private final Map<String, Object> properties = new HashMap<>();

  /**
   * Returns the entry point, command, ports and binds of a container, after its modifiers have run.
   */
  static CreateContainerCmd commandOf(GenericContainer<?> container) {
    CreateContainerCmd command =
        (CreateContainerCmd)
            Proxy.newProxyInstance(
                CreateContainerCmd.class.getClassLoader(),
                new Class<?>[] {CreateContainerCmd.class},
                new CreateCommandRecorder());
    command
        .withEntrypoint()
        .withCmd(container.getCommandParts())
        .withLabels(new HashMap<>(container.getLabels()))
        .withHostConfig(
            new HostConfig()
                .withBinds(container.getBinds())
                .withPortBindings(
                    container.getPortBindings().stream().map(PortBinding::parse).toList()));
    container.getCreateContainerCmdModifiers().forEach(modifier -> modifier.modify(command));
    return command;
  }

  @Override
  public @Nullable Object invoke(Object proxy, Method method, Object[] args) throws Throwable {
    if (method.isDefault()) {
      return InvocationHandler.invokeDefault(proxy, method, args);
    }
    String property = method.getName().replaceFirst("^(with|get)", "");
    if (!method.getName().startsWith("with")) {
      return properties.get(property);
    }
    // The getter of a list returns an array.
    properties.put(
        property,
        args[0] instanceof List<?> list
            ? list.stream().map(String::valueOf).toArray(String[]::new)
            : args[0]);
    return proxy;
  }
}
