package io.escapement.views;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What is needed of a receipt, which has a decision, or of an outcome, which has a change. */
@JsonIgnoreProperties(ignoreUnknown = true)
record Event(
    @Nullable String decision,
    @Nullable String change,
    @Nullable String tenant,
    @Nullable String kind,
    long lateMs) {

  private static final Set<String> FULL = Set.of("tenant_full", "global_full");
  private static final Set<String> FAILED = Set.of("failed", "quarantined");

  /** False for invalid and oversize requests, whose names are arbitrary text and are not kept. */
  private boolean isNamed() {
    return !"invalid".equals(decision) && !"oversize".equals(decision);
  }

  String countedTenant() {
    return tenant == null || !isNamed() ? "" : tenant;
  }

  String countedKind() {
    return kind == null || !isNamed() ? "" : kind;
  }

  Rates rates() {
    boolean accepted = "accepted".equals(decision);
    boolean refused = decision != null && FULL.contains(decision);
    boolean known = "replay".equals(decision);
    boolean done = "done".equals(change);
    boolean failed = change != null && FAILED.contains(change);
    return new Rates(
        one(accepted),
        one(refused),
        one(decision != null && !accepted && !refused && !known),
        one(done),
        one(failed),
        done ? lateMs : 0,
        done ? lateMs : 0);
  }

  private static int one(boolean counts) {
    return counts ? 1 : 0;
  }
}
