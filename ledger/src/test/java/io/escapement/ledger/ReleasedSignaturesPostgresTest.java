package io.escapement.ledger;

import static io.escapement.ledger.ReleasedLedger.FORMAT_1;
import static io.escapement.ledger.ReleasedLedger.FORMAT_2;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** SQL that was written against a release keeps working, and released V files stay as they are. */
class ReleasedSignaturesPostgresTest {
  @RegisterExtension private final TestLedger db = TestLedger.create();

  private static final Path REFERENCE = Path.of("../docs/reference/ledger.md");

  /** Only the parts of format 1 used these, and they don't run on a converted ledger. */
  private static final Pattern INTERNAL_TO_FORMAT_1 =
      Pattern.compile("checksum .*|arguments (admit|command|prune_outbox)");

  /** A line of {@code released/signatures.sql}. */
  private record Signature(String subject, List<String> items) {

    static Signature parse(String line) {
      String[] parts = line.split(": ?", 2);
      return new Signature(
          parts[0], parts[1].isEmpty() ? List.of() : List.of(parts[1].split(", ")));
    }

    boolean isKeptBy(Signature now) {
      if (!subject.equals(now.subject) || now.items.size() < items.size()) {
        return false;
      }
      return switch (subject.substring(0, subject.indexOf(' '))) {
        case "callers", "readers", "columns" -> now.items.containsAll(items);
        case "result" -> now.items.subList(0, items.size()).equals(items);
        case "arguments" ->
            IntStream.range(0, now.items.size()).allMatch(i -> allowsArgument(i, now.items.get(i)));
        default -> now.items.equals(items);
      };
    }

    /** An old argument may gain a default, and a new one must have one. */
    private boolean allowsArgument(int position, String now) {
      return position < items.size()
          ? now.equals(items.get(position)) || now.equals(items.get(position) + "?")
          : now.endsWith("?");
    }
  }

  @Test
  void everyReleasedSignatureAndVFileIsKept() throws IOException {
    for (ReleasedLedger release : ReleasedLedger.values()) {
      assertThat(broken(release))
          .as("changed since %s; add or deprecate instead", release)
          .isEmpty();
    }
  }

  @Test
  void everyKindOfBreakIsFoundAndAnAdditionIsNot() throws IOException {
    db.execute(
        """
        set search_path = escapement;
        drop function pause, resume, quarantine, resolve, clock;
        create function pause(p_what text, p_name text, p_reason text = null) returns text return '';
        create function resume(p_scope text, p_name text, p_reason text) returns text return '';
        create function quarantine(p_task bigint, p_reason text = null, p_new int = 0)
          returns text return '';
        create function clock(p_required int) returns date return current_date;
        alter view backlog rename column due to overdue;
        revoke select on paused from escapement_reader;
        revoke execute on function submit from escapement_operator;
        alter type task_state add value 'LOST';
        update flyway_schema_history set checksum = 1 where version = '2'""");
    assertThat(broken(FORMAT_2))
        .containsExactlyInAnyOrder(
            "arguments pause",
            "arguments resume",
            "arguments clock",
            "result clock",
            "arguments resolve",
            "callers resolve",
            "result resolve",
            "columns backlog",
            "readers paused",
            "callers submit",
            "labels task_state",
            "checksum V2__processes_and_traces.sql");
  }

  @Test
  void aFunctionThatNoReleaseHasIsDocumentedOrInternal() throws IOException {
    assertThat(undocumented(Files.readString(REFERENCE)))
        .as("describe each as `name(…)` in %s, or begin its name with internal_", REFERENCE)
        .isEmpty();
  }

  @Test
  void onlyAGrantedFunctionWithoutThePrefixNeedsDocs() throws IOException {
    db.execute(
        """
        set search_path = escapement;
        create function forgotten() returns int return 1;
        create function described() returns int return 1;
        create function internal_step() returns int return 1;
        create function helper() returns int return 1;
        create function open_to_all() returns int return 1;
        revoke all on function forgotten, described, internal_step, helper from public;
        grant execute on function forgotten, described, internal_step to escapement_ingest""");
    String reference = Files.readString(REFERENCE) + "`described()`, `not_forgotten()`, forgotten";
    assertThat(undocumented(reference))
        .contains("forgotten", "open_to_all")
        .doesNotContain("described", "internal_step", "helper");
  }

  @Test
  void theDeprecatedFormsAnswerAsInFormat1() {
    db.execute(
        """
        set search_path = escapement;
        select submit('/shop', n::text, 'acme', 'work', '{}') from generate_series(1, 3) n;
        select observe(array[task_id], array[attempt], '{COMPLETED}', p_effects => '{closed}')
        from claim_due('first', 'default', null, null, 1);
        select claim_due(worker, 'default', null, null, 1) from unnest('{me,you}'::text[]) worker""");
    assertThat(db.column("select (intents, effects) from escapement.ledger_counts"))
        .containsExactly("(3,1)");
    assertThat(db.column("select task_id from escapement.claimed_by('me')"))
        .hasSize(1)
        .isEqualTo(db.column("select task from escapement.in_flight where lease_owner = 'me'"));
  }

  private List<Signature> current() {
    return db.column(SqlScript.textOf("released", "signatures.sql")).stream()
        .map(Signature::parse)
        .toList();
  }

  /** The public functions that are neither in a release nor in the reference. */
  private List<String> undocumented(String reference) throws IOException {
    Set<String> subjects = new TreeSet<>(current().stream().map(Signature::subject).toList());
    for (ReleasedLedger release : ReleasedLedger.values()) {
      release.signatures().forEach(line -> subjects.remove(Signature.parse(line).subject()));
    }
    return subjects.stream()
        .filter(subject -> subject.startsWith("callers "))
        .map(subject -> subject.substring("callers ".length()))
        .filter(name -> !reference.contains("`" + name + "("))
        .toList();
  }

  private List<String> broken(ReleasedLedger release) throws IOException {
    List<Signature> current = current();
    return release.signatures().stream()
        .map(Signature::parse)
        .filter(old -> current.stream().noneMatch(old::isKeptBy))
        .map(Signature::subject)
        .filter(subject -> release != FORMAT_1 || !INTERNAL_TO_FORMAT_1.matcher(subject).matches())
        .toList();
  }
}
