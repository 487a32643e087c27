package io.tidemark.it.differential;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.Resources;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One case of {@code tools.txt}, whose header describes the syntax.
 *
 * @param outcome {@code same}, or the parts of the result that differ
 * @param difference the bold name of the difference in compatibility.md, or empty
 * @param line the program and its arguments
 */
record ToolCase(String outcome, String difference, String line) {
  private static final Pattern ALTERNATIVES = Pattern.compile("<([^<>]*;[^<>]*)>");

  static List<ToolCase> readAll(List<String> formats) throws IOException {
    List<ToolCase> cases = new ArrayList<>();
    for (String row :
        Resources.readLines(Resources.getResource(ToolCase.class, "tools.txt"), UTF_8)) {
      if (!row.isBlank() && !row.startsWith("#")) {
        String[] columns = row.split(" *\\| ", 2);
        String[] expected = (columns[0] + ": ").split(": ", -1);
        for (String line :
            expand(columns[1].replace("<*>", "<" + String.join(";", formats) + ">"))) {
          for (String step : line.split(" && ", -1)) {
            cases.add(new ToolCase(expected[0], expected[1], step));
          }
        }
      }
    }
    return cases;
  }

  private static List<String> expand(String line) {
    Matcher group = ALTERNATIVES.matcher(line);
    if (!group.find()) {
      return List.of(line);
    }
    List<String> lines = new ArrayList<>();
    for (String choice : group.group(1).split(";", -1)) {
      String chosen = line.substring(0, group.start()) + choice + line.substring(group.end());
      lines.addAll(expand(chosen.replace("$CHOICE", choice)));
    }
    return List.copyOf(lines);
  }

  List<String> words() {
    return List.of(line.strip().split(" +", -1));
  }
}
