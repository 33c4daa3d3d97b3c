package io.escapement.ledger;

/** The parts of a JDBC address with one host. */
public record DatabaseAddress(String host, int port, String database) {

  private static final int DEFAULT_PORT = 5432;

  /** Throws if the address has several hosts: choose one with {@link LedgerUrl#only}. */
  public static DatabaseAddress of(LedgerConfig config) {
    LedgerUrl url = LedgerUrl.of(config.url());
    if (url.hosts().size() > 1) {
      throw new IllegalArgumentException(url + " has several hosts");
    }
    String host = url.hosts().getFirst();
    // The last colon that is not inside an IPv6 address's brackets.
    int colon = host.lastIndexOf(':');
    boolean hasPort = colon > host.lastIndexOf(']');
    return new DatabaseAddress(
        hasPort ? host.substring(0, colon) : host,
        hasPort ? Integer.parseInt(host.substring(colon + 1)) : DEFAULT_PORT,
        url.database().orElse(config.login()));
  }

  @Override
  public String toString() {
    return host + ":" + port;
  }
}
