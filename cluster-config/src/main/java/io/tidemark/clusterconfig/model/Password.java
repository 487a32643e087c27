package io.tidemark.clusterconfig.model;

/**
 * A password from the configuration, which {@link #toString} does not reveal.
 *
 * @param value from 1 to 72 bytes in UTF-8
 */
public record Password(String value) {
  @Override
  public String toString() {
    return "[redacted]";
  }
}
