package io.escapement.boot;

import io.escapement.config.Key;
import io.escapement.ledger.LedgerUrl;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGProperty;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;

/** Lets Escapement's own connections reach PostgreSQL as the application's pool does. */
public final class LedgerDefaults {
  /**
   * How the driver connects and logs in. Its other settings are tuned for the application's
   * queries.
   */
  private static final Pattern CONNECTING =
      Pattern.compile(
          "(ssl|socketFactory|gss|jaas|kerberos|sspi|authentication|pem|scram|oauth).*|channelBinding"
              + "|requireAuth|useSpnego|localSocketAddress|targetServerType|options");

  private record Source(
      String url, @Nullable Object user, @Nullable Object password, Map<String, String> driver) {}

  private LedgerDefaults() {}

  /** Fills in missing settings from the application's pool, if it uses the same server. */
  public static void addTo(Map<String, String> settings, ApplicationContext context) {
    String own = settings.get(Key.LEDGER_URL.key());
    Optional<Source> found = own == null ? usual(context) : onServerOf(own, context);
    if (found.isEmpty()) {
      return;
    }
    Source source = found.get();
    if (own == null) {
      settings.put(Key.LEDGER_URL.key(), source.url());
      addLogin(settings, Key.LEDGER_USER, source.user(), source.driver().get("user"));
      addLogin(settings, Key.LEDGER_PASSWORD, source.password(), source.driver().get("password"));
    }
    Map<String, String> carried = new TreeMap<>(source.driver());
    parse(source.url()).ifPresent(url -> carried.putAll(url.parameters()));
    // Names that the driver does not know are for its socket factory or plugins.
    carried
        .keySet()
        .removeIf(name -> PGProperty.forName(name) != null && !CONNECTING.matcher(name).matches());
    for (Key key : List.of(Key.LEDGER_URL, Key.LEDGER_DIRECT_URL)) {
      settings.computeIfPresent(
          key.key(),
          (name, text) ->
              parse(text)
                  .map(url -> withDefaults(url, carried, text.equals(source.url())))
                  .orElse(text));
    }
  }

  /**
   * A setting that turns TLS off is not copied to another URL: it may be meant only for a local
   * pooler.
   */
  private static String withDefaults(LedgerUrl url, Map<String, String> carried, boolean sameUrl) {
    Map<String, String> defaults = new TreeMap<>(carried);
    if (!sameUrl
        && (url.parameter("ssl").isPresent()
            || defaults.getOrDefault("sslmode", "").matches("(?i)disable|allow"))) {
      defaults.remove("sslmode");
    }
    return url.withDefaults(defaults);
  }

  private static void addLogin(
      Map<String, String> settings, Key key, @Nullable Object ofPool, @Nullable String ofDriver) {
    Object value = ofPool == null ? ofDriver : ofPool;
    if (value != null) {
      settings.putIfAbsent(key.key(), value.toString());
    }
  }

  private static Optional<Source> usual(ApplicationContext context) {
    return new BootBeans(context)
        .primary(DataSource.class)
        .flatMap(hikari -> ofPool(hikari, "jdbcUrl"))
        .or(() -> ofProperties(context))
        // The application's own database may be another product.
        .filter(source -> source.url().matches("jdbc:(aws-wrapper:)?postgresql:.*"));
  }

  private static Optional<Source> onServerOf(String url, ApplicationContext context) {
    List<Source> all = new ArrayList<>(usual(context).stream().toList());
    new BootBeans(context)
        .all(DataSource.class)
        .forEach(one -> ofPool(one, "jdbcUrl", "url", "URL").ifPresent(all::add));
    return all.stream()
        .filter(one -> !Collections.disjoint(hosts(one.url()), hosts(url)))
        .findFirst();
  }

  /** The pool itself also knows what was set in code. */
  private static Optional<Source> ofPool(DataSource source, String... urlProperties) {
    ApplicationPool pool = ApplicationPool.of(source);
    Map<String, String> driver = new TreeMap<>();
    if (pool.first("dataSourceProperties", "dbProperties", "connectionProperties")
        instanceof Map<?, ?> properties) {
      properties.forEach((name, value) -> driver.put(name.toString(), value.toString()));
    }
    return pool.first(urlProperties) instanceof String url
        ? Optional.of(new Source(url, pool.first("username"), pool.first("password"), driver))
        : Optional.empty();
  }

  /** Other pools hide their passwords and their driver's settings. */
  private static Optional<Source> ofProperties(ApplicationContext context) {
    return new BootBeans(context)
        .of("jdbc", "JdbcConnectionDetails")
        .map(
            details ->
                new Source(
                    String.valueOf(BootBeans.read(details, "jdbcUrl")),
                    BootBeans.read(details, "username"),
                    BootBeans.read(details, "password"),
                    driverProperties(Binder.get(context.getEnvironment()))));
  }

  private static Map<String, String> driverProperties(Binder binder) {
    Map<String, String> driver = new TreeMap<>();
    for (String map : List.of("hikari.data-source", "tomcat.db", "oracleucp.connection")) {
      binder
          .bind(
              "spring.datasource." + map + "-properties",
              Bindable.mapOf(String.class, String.class))
          .ifBound(driver::putAll);
    }
    for (String pool : List.of("tomcat", "dbcp2")) {
      String list =
          binder
              .bind("spring.datasource." + pool + ".connection-properties", String.class)
              .orElseGet(() -> "");
      for (String pair : list.split(";", -1)) {
        String[] halves = pair.split("=", 2);
        if (!pair.isBlank()) {
          driver.put(halves[0].strip(), halves.length == 1 ? "" : halves[1].strip());
        }
      }
    }
    return driver;
  }

  /**
   * Ignores the port, because another port on the same host is usually the server's pooler. On
   * loopback the port counts, because there it is usually another server.
   */
  private static List<String> hosts(String url) {
    return parse(url).map(LedgerUrl::hosts).orElse(List.of()).stream()
        .map(
            host ->
                host.toLowerCase(Locale.ROOT)
                    .replaceFirst(host.matches("(localhost|127\\.).*") ? ":5432$" : ":\\d+$", ""))
        .toList();
  }

  /** Empty if it is malformed. Config reports that, with the setting's name. */
  private static Optional<LedgerUrl> parse(String url) {
    try {
      return Optional.of(LedgerUrl.of(url));
    } catch (IllegalArgumentException malformed) {
      return Optional.empty();
    }
  }
}
