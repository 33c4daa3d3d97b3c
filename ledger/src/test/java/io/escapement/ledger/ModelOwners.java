package io.escapement.ledger;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Who may use a kind of the {@link LedgerModel}: its one owner, and whoever has a grant. */
final class ModelOwners {

  enum Application {
    SHOP,
    BOOKING;

    String word() {
      return name().toLowerCase(Locale.ROOT);
    }

    String source() {
      return "/" + word();
    }

    String login() {
      return "model_" + word();
    }

    Application other() {
      return this == SHOP ? BOOKING : SHOP;
    }
  }

  record Grant(boolean enqueue, boolean claim) {
    static final Grant NONE = new Grant(false, false);
    static final Grant ALL = new Grant(true, true);
  }

  /** The applications that are set up. */
  final List<Application> applications = new ArrayList<>();

  /** By kind, what an operator has granted to the application that does not own it. */
  final Map<String, Grant> grants = new TreeMap<>();

  private final Map<String, Application> owners = new TreeMap<>();

  /** The first declaration makes the owner. Returns false for another application's kind. */
  boolean declare(Application application, String kind) {
    return owners.computeIfAbsent(kind, name -> application) == application;
  }

  /** Whether a new name has the other's prefix, under which this application has no kind yet. */
  boolean isReserved(Application application, String kind) {
    String prefix = application.other().word() + ".";
    return !owners.containsKey(kind)
        && kind.startsWith(prefix)
        && applications.contains(application.other())
        && kinds().stream().noneMatch(own -> own.startsWith(prefix) && of(own) == application);
  }

  List<String> kinds() {
    return List.copyOf(owners.keySet());
  }

  Application of(String kind) {
    return Objects.requireNonNull(owners.get(kind));
  }

  /** Null for the sources that the ledger's owner uses. */
  @Nullable Application withSource(String source) {
    return applications.stream().filter(a -> a.source().equals(source)).findAny().orElse(null);
  }

  /** Null stands for a login that may use all kinds. */
  Grant rights(@Nullable Application application, String kind) {
    return application == null || owners.get(kind) == application
        ? Grant.ALL
        : grants.getOrDefault(kind, Grant.NONE);
  }
}
