package io.tidemark.tools.report;

import java.util.List;

/** Builds a self-contained HTML document without scripts. Every method escapes its text. */
public final class HtmlPage {
  private static final String STYLE =
      """
      body { font: 14px/1.45 system-ui, sans-serif; margin: 2em auto; max-width: 1260px; color: #222 }
      svg { width: 100%; border: 1px solid #ddd }
      text { font: 11px system-ui, sans-serif; fill: #555 } .title { font-weight: 600; fill: #222 }
      .grid { stroke: #e2e5e9 }
      table { border-collapse: collapse; margin: 1em 0 }
      td, th { padding: .2em .8em; border-bottom: 1px solid #ddd; text-align: right }
      td:first-child, th:first-child { text-align: left }
      pre { background: #f7f7f7; padding: .7em; overflow-x: auto; font-size: 12px }
      """;

  private final StringBuilder html = new StringBuilder();

  /** Starts a page whose title is also its first heading. */
  public HtmlPage(String title) {
    html.append("<!doctype html>\n<html lang='en'><meta charset='utf-8'>");
    element("title", title);
    html.append("<style>").append(STYLE).append("</style>\n");
    element("h1", title);
  }

  /** Appends an element that contains only text, such as {@code h2}, {@code p} or {@code pre}. */
  public void element(String tag, String text) {
    html.append("<%s>%s</%s>\n".formatted(tag, escape(text), tag));
  }

  /** Appends an element with text in a CSS color. */
  public void element(String tag, String text, String color) {
    html.append("<%s style='color: %s'>%s</%s>\n".formatted(tag, color, escape(text), tag));
  }

  /** Appends a table. Each cell shows its object's {@code toString}. */
  public void table(List<String> header, List<? extends List<?>> rows) {
    html.append("<table>\n");
    row("<th>", header);
    rows.forEach(row -> row("<td>", row));
    html.append("</table>\n");
  }

  private void row(String cellTag, List<?> cells) {
    html.append("<tr>");
    cells.forEach(cell -> html.append(cellTag).append(escape(cell.toString())));
    html.append("</tr>\n");
  }

  /** Appends a chart. */
  public void chart(TimeChart chart) {
    html.append(chart.render());
  }

  /** Returns the document. */
  public String render() {
    return html + "</html>\n";
  }

  static String escape(String text) {
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
  }
}
