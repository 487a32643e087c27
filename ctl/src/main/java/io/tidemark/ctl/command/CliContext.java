package io.tidemark.ctl.command;

import com.google.protobuf.Message;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.client.GlobalOptions;
import io.tidemark.ctl.output.FieldsPrinter;
import io.tidemark.ctl.output.GoJsonEncoder;
import io.tidemark.ctl.output.JsonPrinter;
import io.tidemark.ctl.output.LeasePrinter;
import io.tidemark.ctl.output.Printer;
import io.tidemark.ctl.output.SimplePrinter;
import io.tidemark.ctl.output.TablePrinter;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Locale;

/**
 * The state shared by all commands: global options and standard streams, with factories for
 * connections and printers. Confined to the main thread.
 */
public record CliContext(GlobalOptions options, InputStream in, PrintStream out, PrintStream err) {

  public List<ClientEndpoint> endpoints() {
    return ClientEndpoint.parseAll(options.endpoints);
  }

  public ClusterConnection connect() {
    return ClusterConnection.openWhenListening(options, endpoints());
  }

  /**
   * Connects to one member. It does not wait for the member, so that a report can name it as down.
   */
  public ClusterConnection connect(ClientEndpoint clientEndpoint) {
    return ClusterConnection.open(options, List.of(clientEndpoint));
  }

  public Printer printer() {
    return printer(SimplePrinter.Content.ALL);
  }

  public Printer printer(SimplePrinter.Content content) {
    return switch (options.writeOut.toLowerCase(Locale.ROOT)) {
      case "simple" -> new SimplePrinter(out, content, options.hex);
      case "json" -> new JsonPrinter(out);
      case "fields" -> new FieldsPrinter(out);
      case "table" -> new TablePrinter(out);
      default ->
          throw new CommandException(CommandException.BAD_FEATURE, "unsupported output format");
    };
  }

  public LeasePrinter leasePrinter() {
    return switch (options.writeOut.toLowerCase(Locale.ROOT)) {
      case "simple" -> new LeasePrinter.Simple(out);
      case "json" -> new LeasePrinter.Json(out);
      case "fields" -> new LeasePrinter.Fields(out);
      case "table" ->
          throw new CommandException(
              CommandException.BAD_FEATURE, "table not supported as output format");
      default ->
          throw new CommandException(CommandException.BAD_FEATURE, "unsupported output format");
    };
  }

  /**
   * Prints a response that supports only the json and simple formats.
   *
   * @param simple prints the response in the simple format
   */
  public void printMessage(Message message, Runnable simple) {
    switch (options.writeOut.toLowerCase(Locale.ROOT)) {
      case "simple" -> simple.run();
      case "json" -> out.print(GoJsonEncoder.encode(message) + "\n");
      default ->
          throw new CommandException(
              CommandException.BAD_FEATURE, options.writeOut + " not supported as output format");
    }
  }

  /** Returns a builder for a child process with the standard streams and locale of the user. */
  public static ProcessBuilder childProcess(List<String> command) {
    ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
    // The launcher script overrode LC_ALL for this JVM.
    String locale = System.getProperty("tidemark.caller.lc.all");
    if (locale != null) {
      builder.environment().compute("LC_ALL", (name, current) -> locale.isEmpty() ? null : locale);
    }
    return builder;
  }

  public boolean isSimpleFormat() {
    return options.writeOut.equalsIgnoreCase("simple");
  }
}
