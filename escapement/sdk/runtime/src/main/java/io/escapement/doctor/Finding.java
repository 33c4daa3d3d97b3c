package io.escapement.doctor;

import java.util.Locale;
import java.util.Set;

/**
 * Something that is wrong with the servers or the settings.
 *
 * @param subject for example {@code topic escapement.requests}
 * @param message the problem and, after a semicolon, the fix
 */
public record Finding(
    Severity severity, Set<AffectedPart> affected, String subject, String message) {

  static final Set<AffectedPart> ALL = Set.of(AffectedPart.values());

  public enum Severity {
    /** The affected parts don't work, or would lose data. */
    ERROR,
    /** All parts work, but a failure or more load would cause harm. */
    WARNING
  }

  public Finding {
    affected = Set.copyOf(affected);
  }

  /** Whether a part must not start. */
  public boolean stops(AffectedPart part) {
    return severity == Severity.ERROR && affected.contains(part);
  }

  boolean concerns(Set<AffectedPart> parts) {
    return parts.stream().anyMatch(affected::contains);
  }

  Finding asWarning() {
    return new Finding(Severity.WARNING, affected, subject, message);
  }

  public String line() {
    return severity.name().toLowerCase(Locale.ROOT) + "  " + subject + ": " + message;
  }
}
