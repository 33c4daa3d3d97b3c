package io.escapement.dispatcher.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URI;
import java.net.URLDecoder;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hc.core5.http.HttpHost;
import org.jspecify.annotations.Nullable;

/**
 * The outbound HTTP proxy of a channel.
 *
 * @param authorization the value of {@code Proxy-Authorization}; null without credentials
 * @param alwaysTunnel whether calls without TLS use a tunnel too
 */
record ProxyServer(HttpHost host, @Nullable String authorization, boolean alwaysTunnel) {

  /** The forms of the variable {@code HTTPS_PROXY}. */
  private static final Pattern URL =
      Pattern.compile(
          "(?i:http://)?(?:(?<user>[^:/]*)(?::(?<password>[^/]*))?@)?"
              + "(?<host>[\\w.-]+|\\[[\\p{XDigit}:.]+]):(?<port>[0-9]{1,5})/?");

  /** Returns null if the channel has no proxy. */
  static @Nullable ProxyServer read(ChannelSettings settings) {
    settings.require("proxy.url", "proxy.user", "proxy.password");
    settings.require("proxy.user", "proxy.password");
    boolean alwaysTunnel = settings.flag("proxy.tunnel");
    if (!settings.isSet("proxy.url")) {
      return null;
    }
    Matcher url = URL.matcher(settings.value("proxy.url"));
    if (!url.matches()) {
      throw settings.wrong("proxy.url", "must be http://HOST:PORT, also for calls that use https");
    }
    String credentials = null;
    if (url.group("user") != null) {
      if (settings.isSet("proxy.user")) {
        throw settings.wrong("proxy.user", "proxy.url has a user name too; keep one");
      }
      credentials = settings.parsed("proxy.url", text -> credentials(url));
    } else if (settings.isSet("proxy.user")) {
      credentials = settings.value("proxy.user") + ":" + settings.value("proxy.password");
    }
    URI checked =
        settings.parsed(
            "proxy.url",
            text -> Template.httpUri("http://" + url.group("host") + ":" + url.group("port")));
    return new ProxyServer(
        HttpHost.create(checked),
        credentials == null
            ? null
            : "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(UTF_8)),
        alwaysTunnel);
  }

  private static String credentials(Matcher url) {
    String password = url.group("password");
    String encoded = url.group("user") + ":" + (password == null ? "" : password);
    try {
      return URLDecoder.decode(encoded.replace("+", "%2B"), UTF_8);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("write a % in the credentials as %25", e);
    }
  }

  /**
   * Whether the proxy forwards the request instead of opening a tunnel. This option is for proxies
   * that allow tunnels only to port 443. Its drawback is that the proxy's own responses can't be
   * told from the provider's. An address from a preference always needs a tunnel, because the proxy
   * would resolve its name again.
   */
  boolean forwards(Template url) {
    return url.isPlainHttp() && !alwaysTunnel;
  }

  /** Leaves out the credentials. */
  @Override
  public String toString() {
    return "the proxy " + host.toHostString();
  }
}
