package io.escapement.doctor;

import java.util.Locale;

/** A part or command that a finding can keep from working. */
public enum AffectedPart {
  INGEST,
  RELAY,
  DISPATCHER,
  VIEWS,
  CONSOLE,
  MIGRATE,
  SUBMIT;

  /** The name of its command. */
  public String command() {
    return this == DISPATCHER ? "dispatch" : name().toLowerCase(Locale.ROOT);
  }
}
