package io.escapement.doctor;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Collects findings about a subject. */
// The annotation for format strings would need another library.
@SuppressWarnings("AnnotateFormatMethod")
final class Findings {

  private final List<Finding> all;
  private final String subject;
  private final Set<AffectedPart> affected;

  Findings() {
    this(new ArrayList<>(), "", Finding.ALL);
  }

  private Findings(List<Finding> all, String subject, Set<AffectedPart> affected) {
    this.all = all;
    this.subject = subject;
    this.affected = affected;
  }

  /** Returns a view that adds to the same list. No affected parts means all of them. */
  Findings about(String newSubject, AffectedPart... parts) {
    return new Findings(all, newSubject, parts.length == 0 ? Finding.ALL : Set.of(parts));
  }

  void error(String format, Object... values) {
    all.add(new Finding(Finding.Severity.ERROR, affected, subject, format.formatted(values)));
  }

  void warning(String format, Object... values) {
    all.add(new Finding(Finding.Severity.WARNING, affected, subject, format.formatted(values)));
  }

  List<Finding> all() {
    return all;
  }
}
