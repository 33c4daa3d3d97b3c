package io.escapement.spring;

import io.escapement.config.Config;
import io.escapement.tasks.JdbcTasks;
import io.escapement.tasks.Recurrence;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.scheduling.annotation.Scheduled;

/** Reads the schedule of an {@link OnTask} method. */
final class MethodSchedule {

  private MethodSchedule() {}

  /** Does nothing if the method has no schedule, or it is turned off. */
  static void addTo(JdbcTasks.Builder builder, TaskMethod method, ConfigurableBeanFactory beans) {
    OnTask settings = method.settings();
    try {
      String cron = resolve(settings.cron(), beans);
      String every = resolve(settings.every(), beans);
      if (cron != null && every != null) {
        throw new IllegalArgumentException(
            "cron is '%s' and every is '%s'; set only one".formatted(cron, every));
      }
      Recurrence times = cron != null ? Recurrence.cron(cron) : every != null ? every(every) : null;
      if (times != null) {
        String zone = resolve(settings.zone(), beans);
        builder.recurring(
            method.payload(),
            (zone == null ? times : times.zone(zone))
                .overlap(settings.overlap())
                .missed(settings.missed()));
      }
    } catch (IllegalArgumentException e) {
      throw method.refusal(String.valueOf(e.getMessage()));
    }
  }

  /** Returns null if the attribute is empty or turned off. */
  private static @Nullable String resolve(String attribute, ConfigurableBeanFactory beans) {
    String value = beans.resolveEmbeddedValue(attribute);
    return value == null || value.isBlank() || value.strip().equals(Scheduled.CRON_DISABLED)
        ? null
        : value.strip();
  }

  private static Recurrence every(String text) {
    try {
      return Recurrence.every(Config.parseTime(text));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("every is '" + text + "'; " + e.getMessage(), e);
    }
  }
}
