package io.escapement.dispatcher.http;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import org.apache.hc.client5.http.DnsResolver;

/**
 * Resolves hosts that recipients have chosen, and refuses those with an address in a private
 * network. The HTTP client or its proxy connects to exactly these addresses, so a name server that
 * changes its answer (DNS rebinding) can't circumvent the check.
 */
final class PublicAddressResolver implements DnsResolver {

  static final class ForbiddenAddressException extends UnknownHostException {
    private static final long serialVersionUID = 1;

    ForbiddenAddressException(String host, InetAddress address) {
      super(
          "%s has the address %s, which is not public; allow-private = true would allow it"
              .formatted(host, address.getHostAddress()));
    }
  }

  /** Tests have their own, because all their servers are on loopback. */
  @FunctionalInterface
  interface AddressRule {
    boolean isPublic(InetAddress address) throws UnknownHostException;
  }

  private final DnsResolver resolver;
  private final AddressRule rule;

  PublicAddressResolver(DnsResolver resolver, AddressRule rule) {
    this.resolver = resolver;
    this.rule = rule;
  }

  @Override
  public InetAddress[] resolve(String host) throws UnknownHostException {
    InetAddress[] addresses = resolver.resolve(host);
    for (InetAddress address : addresses) {
      if (!rule.isPublic(address)) {
        throw new ForbiddenAddressException(host, address);
      }
    }
    return addresses;
  }

  @Override
  public String resolveCanonicalHostname(String host) throws UnknownHostException {
    return resolver.resolveCanonicalHostname(host);
  }

  /** Whether an address is global according to IANA's special-purpose address registries. */
  static boolean isPublic(InetAddress address) throws UnknownHostException {
    if (address.isAnyLocalAddress()
        || address.isLoopbackAddress()
        || address.isLinkLocalAddress()
        || address.isSiteLocalAddress()
        || address.isMulticastAddress()) {
      return false;
    }
    byte[] b = address.getAddress();
    if (b.length == 4) {
      return !startsWith(b, 0)
          && !(startsWith(b, 100) && (b[1] & 0xc0) == 64)
          && !startsWith(b, 192, 0, 0)
          && !startsWith(b, 192, 0, 2)
          && !(startsWith(b, 198) && (b[1] & 0xfe) == 18)
          && !startsWith(b, 198, 51, 100)
          && !startsWith(b, 203, 0, 113)
          && (b[0] & 0xf0) != 240;
    }
    // NAT64 and 6to4 addresses contain an IPv4 address.
    if (startsWith(b, 0x00, 0x64, 0xff, 0x9b, 0, 0, 0, 0, 0, 0, 0, 0)) {
      return isPublic(InetAddress.getByAddress(Arrays.copyOfRange(b, 12, 16)));
    }
    if (startsWith(b, 0x20, 0x02)) {
      return isPublic(InetAddress.getByAddress(Arrays.copyOfRange(b, 2, 6)));
    }
    // Of the others only 2000::/3 is global, except documentation and Teredo.
    return (b[0] & 0xe0) == 0x20
        && !startsWith(b, 0x20, 0x01, 0x0d, 0xb8)
        && !startsWith(b, 0x20, 0x01, 0, 0);
  }

  private static boolean startsWith(byte[] address, int... prefix) {
    for (int i = 0; i < prefix.length; i++) {
      if ((address[i] & 0xff) != prefix[i]) {
        return false;
      }
    }
    return true;
  }
}
