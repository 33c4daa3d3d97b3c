package io.escapement.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A JDBC URL of the ledger. Its parameters may contain passwords, so {@link #toString} leaves them
 * out. A malformed URL is refused here, because the driver would quote it.
 */
public final class LedgerUrl {

  private static final String PLAIN = "jdbc:postgresql:";
  private static final String WRAPPED = "jdbc:aws-wrapper:postgresql:";
  private static final String WRAPPER = "software.amazon.jdbc.Driver";
  private static final String FORM = "write jdbc:postgresql://host:port/database";

  /** Names the URL's setting for messages. The driver ignores it. */
  private static final String SETTING = "escapementSetting";

  private static final Pattern ADDRESS =
      Pattern.compile(
          "jdbc:(?:aws-wrapper:)?postgresql:" + "(?://(?<hosts>[^/]*)/[^/]*|//?|[^/:]*)");

  private static final Pattern PASSWORD = Pattern.compile("(?i)password\\s*=");

  private final String address;
  private final List<String> hosts;

  /** As written: {@code name=value}. */
  private final List<String> pairs;

  private LedgerUrl(String address, List<String> hosts, List<String> pairs) {
    this.address = address;
    this.hosts = hosts;
    this.pairs = pairs;
  }

  /** Throws an {@link IllegalArgumentException} that says what to write, and quotes nothing. */
  public static LedgerUrl of(String url) {
    String[] halves = url.split("\\?", 2);
    String address = halves[0];
    List<String> pairs = halves.length == 1 ? List.of() : List.of(halves[1].split("&", -1));
    Matcher parts = ADDRESS.matcher(address);
    boolean formed = parts.matches();
    String hosts = formed && parts.group("hosts") != null ? parts.group("hosts") : "localhost";
    require(
        !(formed ? hosts : url).contains("@"),
        FORM + ", and put the login into ledger.user and ledger.password");
    require(formed, FORM);
    List<String> hostList = List.of(hosts.split(",", -1));
    require(hostList.stream().allMatch(LedgerUrl::hasValidPort), FORM);
    List<String> texts = new ArrayList<>(pairs);
    texts.add(address);
    for (String text : texts) {
      require(
          isSecret(text) || !PASSWORD.matcher(text).find(),
          "write '?' before the first parameter, and '&' between parameters");
      require(!text.replaceAll("%\\p{XDigit}{2}", "").contains("%"), "write a percent sign as %25");
    }
    require(
        !address.startsWith(WRAPPED) || hasWrapper(),
        "put the jar of software.amazon.jdbc:aws-advanced-jdbc-wrapper on the class path (in a"
            + " distribution, into handlers/), or "
            + FORM);
    return new LedgerUrl(address, hostList, pairs);
  }

  /** The part of any text, meant as a URL, that is safe to show. */
  public static String shown(String url) {
    String start = url.replaceFirst("(?is)([?;&\\s]|\\w*password\\s*=).*", "");
    boolean mayHaveLogin = url.contains("@") && !start.matches("[^@]*//[^/@]*/[^/]*");
    return mayHaveLogin ? url.replaceFirst("(?s)^([a-z:-]*://)?.*", "$1***") : start;
  }

  /** {@code ledger.url} or {@code ledger.direct-url}. */
  public String setting() {
    return parameter(SETTING).orElse("ledger.url");
  }

  /** The same URL, whose failures are blamed on another setting. */
  public String from(String setting) {
    List<String> all = new ArrayList<>(pairs);
    all.add(SETTING + "=" + setting);
    return join(address, all);
  }

  /** The same URL with those of some parameters that it does not have yet. */
  public String withDefaults(Map<String, String> defaults) {
    List<String> all = new ArrayList<>(pairs);
    defaults.forEach(
        (name, value) -> {
          if (parameter(name).isEmpty()) {
            all.add(name + "=" + URLEncoder.encode(value, UTF_8));
          }
        });
    return join(address, all);
  }

  /** Whether the connections go through AWS's JDBC wrapper. */
  public boolean isWrapped() {
    return address.startsWith(WRAPPED);
  }

  /** The same URL for PostgreSQL's own driver. */
  public String unwrapped() {
    return join(address.replace(WRAPPED, PLAIN), pairs);
  }

  /** As written, with or without a port. */
  public List<String> hosts() {
    return hosts;
  }

  /** The URL of one of the hosts, whether it is the primary or not. */
  public String only(String host) {
    return join(
        address.replace("//" + String.join(",", hosts), "//" + host),
        pairs.stream().filter(pair -> !pair.startsWith("targetServerType=")).toList());
  }

  /** Empty if the URL names none; the driver then uses the user's name. */
  public Optional<String> database() {
    return Optional.of(URLDecoder.decode(address.replaceFirst(".*/|.*:", ""), UTF_8))
        .filter(name -> !name.isEmpty());
  }

  public Optional<String> parameter(String name) {
    return Optional.ofNullable(parameters().get(name));
  }

  /** Decoded. */
  public Map<String, String> parameters() {
    return decode(pairs);
  }

  /** For the driver and the pool, which log their URL. They get {@link #secrets} as properties. */
  public String withoutSecrets() {
    return join(address, pairs.stream().filter(pair -> !isSecret(pair)).toList());
  }

  /** The parameters that are passwords, decoded. */
  public Map<String, String> secrets() {
    return decode(pairs.stream().filter(LedgerUrl::isSecret).toList());
  }

  @Override
  public String toString() {
    return address;
  }

  private static boolean isSecret(String pair) {
    return pair.toLowerCase(Locale.ROOT).matches("(?s)[\\w.-]*(password|secret|token)=.*");
  }

  private static Map<String, String> decode(List<String> pairs) {
    Map<String, String> values = new HashMap<>();
    for (String pair : pairs) {
      String[] halves = pair.split("=", 2);
      if (!halves[0].isEmpty()) {
        values.put(halves[0], halves.length == 1 ? "" : URLDecoder.decode(halves[1], UTF_8));
      }
    }
    return values;
  }

  private static String join(String address, List<String> pairs) {
    return pairs.isEmpty() ? address : address + "?" + String.join("&", pairs);
  }

  private static boolean hasValidPort(String host) {
    // An IPv6 address has colons inside its brackets.
    int colon = host.lastIndexOf(':');
    if (colon <= host.lastIndexOf(']')) {
      return true;
    }
    String port = host.substring(colon + 1);
    return port.matches("0*[1-9]\\d{0,4}") && Integer.parseInt(port) <= 65_535;
  }

  /** Loading the class also registers the driver. */
  private static boolean hasWrapper() {
    try {
      Class.forName(WRAPPER);
      return true;
    } catch (ClassNotFoundException e) {
      return false;
    }
  }

  private static void require(boolean valid, String fix) {
    if (!valid) {
      throw new IllegalArgumentException(fix);
    }
  }
}
