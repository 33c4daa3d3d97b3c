package io.escapement.views;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** What has happened in a minute for a tenant or a kind. */
@JsonInclude(JsonInclude.Include.NON_NULL)
record Minute(
    String minute,
    @Nullable String tenant,
    @Nullable String kind,
    long accepted,
    long refused,
    long invalid,
    long done,
    long failed,
    long meanLateMs,
    long maxLateMs) {

  private static final String TENANT = "tenant ";
  private static final String KIND = "kind ";

  static String tenantKey(String tenant) {
    return TENANT + tenant;
  }

  static String kindKey(String kind) {
    return KIND + kind;
  }

  /** From a key of the methods above. */
  static Minute of(String key, long startMillis, Rates rates) {
    boolean ofTenant = key.startsWith(TENANT);
    return new Minute(
        Instant.ofEpochMilli(startMillis).toString(),
        ofTenant ? key.substring(TENANT.length()) : null,
        ofTenant ? null : key.substring(KIND.length()),
        rates.accepted(),
        rates.refused(),
        rates.invalid(),
        rates.done(),
        rates.failed(),
        rates.done() == 0 ? 0 : rates.lateMs() / rates.done(),
        rates.latestMs());
  }

  String key() {
    return minute + " " + (tenant == null ? KIND + kind : TENANT + tenant);
  }
}
