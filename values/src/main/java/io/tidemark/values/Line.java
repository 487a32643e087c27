package io.tidemark.values;

/**
 * One line of a value or of a diff.
 *
 * @param text has no line feed, but may have other characters that are not printable
 */
public record Line(Kind kind, String text) {
  /** The role of a line, with the sign that precedes it in a diff. */
  public enum Kind {
    UNCHANGED(" "),
    REMOVED("-"),
    ADDED("+"),
    /** A remark that is not part of the value. */
    NOTE("#");

    private final String sign;

    Kind(String sign) {
      this.sign = sign;
    }

    public String sign() {
      return sign;
    }
  }
}
