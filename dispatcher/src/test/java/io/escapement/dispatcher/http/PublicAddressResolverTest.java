package io.escapement.dispatcher.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.dispatcher.http.PublicAddressResolver.ForbiddenAddressException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import org.apache.hc.client5.http.impl.InMemoryDnsResolver;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PublicAddressResolverTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "127.0.0.1",
        "127.9.9.9",
        "0.0.0.0",
        "0.1.2.3",
        "10.1.2.3",
        "172.16.0.1",
        "172.31.255.255",
        "192.168.1.1",
        "169.254.169.254",
        "100.64.0.1",
        "100.127.255.255",
        "192.0.0.1",
        "192.0.2.1",
        "198.18.0.1",
        "198.51.100.1",
        "203.0.113.9",
        "224.0.0.1",
        "240.0.0.1",
        "255.255.255.255",
        "::1",
        "::",
        "fe80::1",
        "fc00::1",
        "fd12::1",
        "fec0::1",
        "ff02::1",
        "::ffff:127.0.0.1",
        "::ffff:10.0.0.1",
        "64:ff9b::7f00:1",
        "64:ff9b::a00:1",
        "2002:7f00:1::",
        "2002:a00:1::1",
        "2001:db8::1",
        "2001::1",
        "::7f00:1",
        "100::1"
      })
  void whatIsNotPublicIsKeptOut(String address) throws Exception {
    assertThatThrownBy(() -> guarded("1.1.1.1", address).resolve("hook.example"))
        .isInstanceOf(ForbiddenAddressException.class)
        .hasMessageContaining("hook.example has the address ")
        .hasMessageContaining("not public");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "1.1.1.1", "9.255.255.255", "11.0.0.1", "100.63.255.255", "100.128.0.1", "126.0.0.1",
        "128.0.0.1", "172.15.0.1", "172.32.0.1", "192.0.1.1", "192.167.0.1", "198.17.0.1",
        "198.20.0.1", "223.255.255.255", "2606:4700::1111", "64:ff9b::101:101", "2002:101:101::1"
      })
  void whatIsPublicPasses(String address) throws Exception {
    assertThat(guarded(address).resolve("hook.example"))
        .containsExactly(InetAddress.getByName(address));
  }

  /** The host has a name server of its own, which says what it likes. */
  private static PublicAddressResolver guarded(String... addresses) throws UnknownHostException {
    InMemoryDnsResolver names = new InMemoryDnsResolver();
    InetAddress[] answer = new InetAddress[addresses.length];
    for (int i = 0; i < addresses.length; i++) {
      answer[i] = InetAddress.getByName(addresses[i]);
    }
    names.add("hook.example", answer);
    return new PublicAddressResolver(names, PublicAddressResolver::isPublic);
  }
}
