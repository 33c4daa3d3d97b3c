package io.escapement.views;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;

/**
 * Use and limits of a budget, as the ledger reports them.
 *
 * @param tenant "" for the whole ledger
 */
@JsonIgnoreProperties(ignoreUnknown = true)
record Budget(
    String tenant,
    long usedTasks,
    long maxTasks,
    long usedBytes,
    long maxBytes,
    double drainPerSecond,
    @JsonInclude(JsonInclude.Include.NON_DEFAULT) long reservedTasks,
    @JsonInclude(JsonInclude.Include.NON_DEFAULT) long reservedBytes) {

  /** Between 0 and 1: the larger of both parts. */
  double fill() {
    return Math.max(fill(usedTasks, maxTasks), fill(usedBytes, maxBytes));
  }

  private static double fill(long used, long max) {
    return used >= max ? 1 : (double) used / max;
  }
}
