package io.escapement.config;

/**
 * A value of a setting, and where it comes from.
 *
 * @param key the name in a file
 * @param origin as used in messages: "from FILE:LINE" or "given by --flag"
 */
public record Setting(String key, String value, String origin) {
  @Override
  public String toString() {
    return key + " (" + origin + ")";
  }
}
