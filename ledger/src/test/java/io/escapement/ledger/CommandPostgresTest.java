package io.escapement.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.admission.CommandAnswer;
import io.escapement.ledger.admission.CommandDecision;
import io.escapement.ledger.admission.CommandRecord;
import io.escapement.ledger.admission.CommandResult;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.admission.RecordEnvelope;
import io.escapement.ledger.outbox.OutboxEvent;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Operator functions as records of the commands topic: executed once, one receipt a record. */
class CommandPostgresTest extends LedgerCommandFixture {

  @Test
  void everyFunctionIsExecutedAndWrittenDownOnce() {
    define("mail", "letter");
    long quarantined = submit("quarantined", "work");
    long redriven = submit("redriven", "work");
    operator.quarantine(redriven, "test");
    long redrivenToo = submit("redriven too", "letter");
    operator.quarantine(redrivenToo, "test");
    long moved = submit("moved", "work");
    long resolved = parked("resolved");
    long resolvedToo = parked("resolved too");
    long cancelled = submit("cancelled", "work");
    db.execute("update escapement.attempt set outcome = 'TIMEOUT'");

    Map<String, String[]> each = new LinkedHashMap<>();
    each.put(
        "cancel",
        of(
            "{'namespace':'/test','event_id':'cancelled','unstarted_only':true,'reason':'why'}",
            "/test|cancelled#" + cancelled + "=CANCELLED_UNSTARTED"));
    each.put("quarantine", of("{'task':%d}".formatted(quarantined), quarantined + "=QUARANTINED"));
    each.put(
        "redrive", of("{'task':%d,'attempt':0}".formatted(redriven), redriven + "/0=REDRIVEN"));
    each.put(
        "redrive_all",
        of(
            "{'kind':'letter','channel':'mail','limit':10}",
            redrivenToo + "/0=REDRIVEN",
            "kind letter channel mail outcome any=DONE"));
    each.put(
        "reschedule",
        of(
            "{'task':%d,'attempt':0,'due':'2030-01-01T00:00:00+02:00'}".formatted(moved),
            moved + "/0=RESCHEDULED"));
    each.put(
        "resolve",
        of("{'task':%d,'resolution':'DONE'}".formatted(resolved), resolved + " DONE=DONE"));
    each.put(
        "resolve_all",
        of(
            "{'resolution':'FAILED','kind':'letter','channel':null,'outcome':'TIMEOUT','limit':5}",
            resolvedToo + " FAILED=FAILED",
            "FAILED kind letter channel any outcome TIMEOUT=DONE"));
    each.put("pause", of("{'scope':'tenant','name':'acme'}", "tenant acme=PAUSED"));
    each.put("resume", of("{'scope':'tenant','name':'acme'}", "tenant acme=RESUMED"));
    each.put(
        "set_limits",
        of(
            "{'max_tasks':1000,'max_bytes':2000000}",
            "global=1000 tasks, 2000000 bytes; payload 262144 bytes; tenant 2000000 tasks,"
                + " 4294967296 bytes; 10000 tenants; actions 30 days"));
    each.put(
        "set_tenant",
        of(
            "{'tenant':'acme','max_tasks':10,'max_bytes':20,'weight':3,'reserved_tasks':4,"
                + "'reserved_bytes':5}",
            "acme=10 tasks, 20 bytes, weight 3; reserved 4 tasks, 5 bytes"));
    each.put(
        "define_schedule",
        of(
            "{'source':'/s','name':'n','kind':'work','value':'[1]','tenant':'acme','subject':'u',"
                + "'cron':'30 2 * * *','zone':'Europe/Berlin','overlap':'ALLOW','missed':'NONE'}",
            "/s|n=CREATED"));
    each.put("pause_schedule", of("{'source':'/s','name':'n'}", "/s|n=PAUSED"));
    each.put("resume_schedule", of("{'source':'/s','name':'n'}", "/s|n=RESUMED"));
    each.put("run_schedule", of("{'source':'/s','name':'n'}", "/s|n=ENQUEUED"));
    each.put("delete_schedule", of("{'source':'/s','name':'n'}", "/s|n=DELETED"));
    each.put(
        "set_dispatch_limit",
        of(
            "{'scope':'kind','name':'work','concurrency':2,'rate':9,'per':'PT1M','burst':3}",
            "kind work=CREATED"));
    each.put("clear_dispatch_limit", of("{'scope':'kind','name':'work'}", "kind work=CLEARED"));
    each.put(
        "set_key_mode",
        of(
            "{'kind':'work','mode':'REPLACE','group':'g','max_wait':'10 s'}",
            "work=mode REPLACE, group g, longest wait 00:00:10"));
    each.put(
        "define_kind",
        of(
            "{'name':'new','queue':'q','channels':['mail'],'routing':'PREFERENCE','max_attempts':2,"
                + "'lease':'PT40S','timeout':'1 minute','backoff_base':'2 s','backoff_cap':'10 s',"
                + "'backoff_jitter':0.5,'exhaustion':'QUARANTINED','publish_result':true}",
            "new=DEFINED"));
    each.put(
        "define_channel",
        of(
            "{'name':'bank','contract':'IDEMPOTENT','timeout':'5 s','key_retention':'1 day'}",
            "bank=DEFINED"));
    each.put("retire_kind", of("{'name':'new'}", "new=RETIRED"));
    each.put("retire_channel", of("{'name':'bank'}", "bank=RETIRED"));
    each.put(
        "set_preference",
        of(
            "{'tenant':'acme','subject':'u','channel':'mail','address':null,'enabled':true,'version':4}",
            "acme|u|mail=SET"));
    UUID topic = UUID.randomUUID();
    db.execute(
        "insert into escapement.ingest_position (topic_id, partition, topic, position)"
            + " values ('%s', 2, 'requests', 40)".formatted(topic));
    each.put(
        "move_position",
        of(
            "{'topic_id':'%s','partition':2,'expected':40,'position':50}".formatted(topic),
            "requests-2 (topic id %s): 40 to 50=MOVED".formatted(topic)));
    each.put("retire", of("{'limit':10}", "10=0 intents, 0 tasks"));
    assertThat(each.keySet())
        .as("every command there is")
        .containsExactlyInAnyOrderElementsOf(commandNames());

    long offset = position;
    for (Map.Entry<String, String[]> one : each.entrySet()) {
      String name = one.getKey();
      String[] expected = one.getValue();
      assertThat(plain(execute("id " + name, name, json(expected[0]))))
          .as(name)
          .isEqualTo(List.of(expected).subList(1, expected.length));
      OutboxEvent.CommandReceipt receipt = receipts().getLast();
      assertThat(receipt)
          .isEqualTo(
              new OutboxEvent.CommandReceipt(
                  CommandDecision.EXECUTED,
                  TOPIC,
                  3,
                  offset++,
                  name,
                  "/ops",
                  "id " + name,
                  null,
                  receipt.results()));
      assertThat(plain(receipt.results())).isEqualTo(plain(stored("id " + name)));
    }
    assertThat(receipts()).hasSize(each.size());
    assertThat(db.column("select distinct event_id from escapement.actions where source = '/ops'"))
        .hasSize(each.size());
    assertThat(
            db.column(
                "select distinct who || ', ' || session_role from escapement.actions"
                    + " where event_id is not null"))
        .containsExactly("/ops (unauthenticated), postgres");
    assertThat(
            db.column("select distinct who from escapement.actions where event_id is null limit 2"))
        .containsExactly("postgres");
    assertThat(db.column("select lease from escapement.kind where name = 'new'"))
        .containsExactly("00:00:40");
    assertThat(db.column("select name from escapement.kinds where publish_result"))
        .containsExactly("new");
    assertThat(db.column("select reason from escapement.actions where target like '%cancelled%'"))
        .containsExactly("why");
  }

  @Test
  void aCommandHasTheParametersAndDefaultsOfItsFunction() {
    execute("1", "define_kind", json("{'name':'by command'}"));
    db.execute("select escapement.define_kind('by sql')");
    String row =
        "select to_jsonb(k) - 'name' from escapement.kind k where name = '%s'".formatted("by sql");
    assertThat(db.column(row.replace("by sql", "by command"))).isEqualTo(db.column(row));
    for (String function : commandNames()) {
      assertThat(parameters(function))
          .as("the parameters of " + function)
          .containsExactlyInAnyOrderElementsOf(
              db.column(
                  "select name from escapement.command_parameters('%s')".formatted(function)));
    }
  }

  @Test
  void theSameCommandIsExecutedOnce() {
    long task = submit("a", "work");
    operator.quarantine(task, "test");
    String redrive = json("{'task':%d,'attempt':0}".formatted(task));
    List<CommandResult> first = execute("r", "redrive", redrive);
    operator.quarantine(task, "again");
    CommandAnswer.Decided again =
        decided(command("r", "redrive", "{ \"attempt\": 0, \"task\": %d }".formatted(task)));
    assertThat(again.decision()).isEqualTo(CommandDecision.REPLAY);
    assertThat(again.results()).isEqualTo(first);
    assertThat(db.column("select state from escapement.task")).containsExactly("QUARANTINED");
    assertThat(receipts().getLast().decision()).isEqualTo(CommandDecision.REPLAY);
    assertThat(plain(receipts().getLast().results())).containsExactly(task + "/0=REDRIVEN");
    assertThat(stored("r")).hasSize(1);

    refused("r", "redrive", json("{'task':%d,'attempt':1}".formatted(task)))
        .isEqualTo("id: this source has used it for another command");
    refused("r", "quarantine", json("{'task':%d}".formatted(task)))
        .isEqualTo("id: this source has used it for another command");
  }

  @Test
  void aRefusalDoesNotBindItsIdentity() {
    refused("1", "pause", json("{'scope':'town','name':'x'}"))
        .isEqualTo("pause: the scope is queue, kind, channel or tenant, not town");
    assertThat(plain(execute("1", "pause", json("{'scope':'kind','name':'work'}"))))
        .containsExactly("kind work=PAUSED");
  }

  /** Two partitions, two processes: whoever comes second waits, and then it is a replay. */
  @Test
  void theSameCommandAtTheSameTimeIsExecutedOnce() throws Exception {
    long task = submit("a", "work");
    String data = json("{'task':%d}".formatted(task));
    try (OwnerSession first = new OwnerSession(db)) {
      first.run("begin; select run_command_once('/ops', 'q', 'quarantine', '" + data + "', null)");
      assertThat(operator.command(command(1, 0, "q", data)))
          .isInstanceOf(CommandAnswer.Passed.class);
      assertThat(first.run("commit; select run_stored_command()")).containsExactly("replay");
    }
    assertThat(stored("q")).hasSize(1);
    assertThat(db.outcomes()).containsExactly("quarantined");
  }

  @Test
  void whoeverLostThePartitionExecutesNothing() {
    execute("1", "pause", json("{'scope':'kind','name':'work'}"));
    PartitionKey partition = new PartitionKey(TOPIC, topicId, 3);
    CommandRecord stale =
        new CommandRecord.Command(
            new PositionAdvance(partition, null, 1),
            0,
            "/ops",
            "2",
            "resume",
            json("{'scope':'kind','name':'work'}"),
            Instant.now(),
            new byte[0],
            RecordEnvelope.EMPTY);
    assertThat(operator.command(stale)).isEqualTo(new CommandAnswer.Fenced());
    assertThat(db.column("select name from escapement.paused")).containsExactly("work");
    assertThat(receipts()).hasSize(1);
    assertThat(operator.positions(List.of(partition)))
        .extractingByKey(partition)
        .extracting(StoredPosition::offset)
        .isEqualTo(1L);
  }

  /** The same harness with the guard taken out. */
  @Test
  void withoutTheFenceTheSameRecordIsDecidedTwice() {
    execute("1", "pause", json("{'scope':'kind','name':'work'}"));
    db.execute(
        """
        create or replace function escapement.advance_positions(p_topics text[], p_topic_ids uuid[],
          p_partitions int[], p_expected bigint[], p_next bigint[], p_epochs int[]) returns int[]
        language sql as $$ select '{}'::int[] $$
        """);
    CommandRecord stale =
        new CommandRecord.Command(
            new PositionAdvance(new PartitionKey(TOPIC, topicId, 3), null, 1),
            0,
            "/ops",
            "2",
            "resume",
            json("{'scope':'kind','name':'work'}"),
            Instant.now(),
            new byte[0],
            RecordEnvelope.EMPTY);
    assertThat(operator.command(stale)).isInstanceOf(CommandAnswer.Decided.class);
    assertThat(receipts().stream().map(OutboxEvent.CommandReceipt::offset)).containsExactly(0L, 0L);
  }

  @Test
  void offsetsWithoutARecordMoveThePositionAndSayNothing() {
    PartitionKey partition = new PartitionKey(TOPIC, topicId, 3);
    assertThat(
            operator.command(new CommandRecord.Nothing(new PositionAdvance(partition, null, 12))))
        .isEqualTo(new CommandAnswer.Passed());
    assertThat(operator.positions(List.of(partition)))
        .extractingByKey(partition)
        .extracting(StoredPosition::offset)
        .isEqualTo(12L);
    assertThat(db.events()).isEmpty();
  }

  @Test
  void whatTheArgumentsCannotBeIsSaidOfTheArgument() {
    String[][] wrong = {
      {"explode", "{}", "type: there is no command explode"},
      {"pause", "", "data: not JSON that can be read: "},
      {"pause", "{", "data: not JSON that can be read: "},
      {"pause", "[1]", "data: not a JSON object"},
      {"pause", "null", "data: not a JSON object"},
      {"pause", "\"scope\"", "data: not a JSON object"},
      {"pause", "{'scope':'kind'}", "name: missing"},
      {"pause", "{'scope':'kind','name':null}", "name: missing"},
      {"pause", "{'scope':'kind','name':'x','nome':1}", "nome: pause has no such argument"},
      {"pause", "{'scope':'kind','name':'x','name':'y'}", "name: given more than once"},
      {"pause", "{'scope':'kind','name':1}", "name: not a string"},
      {"pause", "{'scope':'kind','name':{}}", "name: not a string"},
      {"pause", "{'scope':'kind','name':''}", "there is no kind "},
      {"pause", "{'scope':'kind','name':'a\\u0000b'}", "data: not JSON that can be read: uns"},
      {"pause", "{'scope':'kind','name':'\\ud800'}", "data: not JSON that can be read: inval"},
      {"pause", "{'scope':'kind','na\\u0000me':'x'}", "data: not JSON that can be read: "},
      {"pause", "{'scope':'kind','na\\udc00me':'x'}", "data: not JSON that can be read: "},
      {"redrive", "{'task':'7','attempt':1}", "task: not a whole number"},
      {"redrive", "{'task':7.5,'attempt':1}", "task: not a whole number"},
      {"redrive", "{'task':" + "9".repeat(1000) + ",'attempt':1}", "task: not a whole number"},
      {"redrive", "{'task':1e400,'attempt':1}", "task: not a whole number"},
      {"redrive", "{'task':7,'attempt':2147483648}", "attempt: not a whole number, or too large"},
      {"reschedule", "{'task':7,'attempt':1,'due':'soon'}", "due: not a time like"},
      {"reschedule", "{'task':7,'attempt':1,'due':'now'}", "due: not a time like"},
      {"reschedule", "{'task':7,'attempt':1,'due':'2026-01-01T00:00:00'}", "due: not a time"},
      {"reschedule", "{'task':7,'attempt':1,'due':'2026-02-30T00:00:00Z'}", "due: not a time"},
      {"reschedule", "{'task':7,'attempt':1,'due':1}", "due: not a time like"},
      {
        "reschedule",
        "{'task':7,'attempt':1,'due':'9999-01-01T00:00:00Z'}",
        "reschedule: the due time must be within a hundred years"
      },
      {"cancel", "{'namespace':'a','event_id':'b','unstarted_only':'yes'}", "unstarted_only: not"},
      {"set_tenant", "{'tenant':'','max_tasks':1,'max_bytes':1,'weight':1}", "tenant: a name is"},
      {
        "set_tenant",
        "{'tenant':'a','max_tasks':1,'max_bytes':1,'weight':5000}",
        "tenant a: the weight must be from 1 to 1000"
      },
      {"set_limits", "{'max_tasks':-1,'max_bytes':1}", "limits: the number of tasks must be 0"},
      {"define_kind", "{'name':'k','channels':'mail'}", "channels: not an array of strings"},
      {"define_kind", "{'name':'k','channels':['mail',1]}", "channels: not an array of strings"},
      {"define_kind", "{'name':'k','channels':['a\\u0000']}", "data: not JSON that can be"},
      {"define_kind", "{'name':'k','channels':['nowhere']}", "kind k: there is no channel nowhere"},
      {"define_kind", "{'name':'k','lease':'a while'}", "lease: not a length of time"},
      {"define_kind", "{'name':'k','lease':'99999999999 years'}", "lease: not a length of time"},
      {"define_kind", "{'name':'k','lease':30}", "lease: not a length of time"},
      {"define_kind", "{'name':'k','backoff_jitter':1e999}", "backoff_jitter: not a number"},
      {"resolve", "{'task':1,'resolution':'MAYBE'}", "resolve: DONE, FAILED or RETRY, not MAYBE"},
      {
        "resolve_all",
        "{'resolution':'MAYBE','limit':5}",
        "resolve_all: DONE, FAILED or RETRY, not MAYBE"
      },
      {
        "move_position",
        "{'topic_id':'requests','partition':0,'expected':1,'position':2}",
        "topic_id: not a UUID"
      },
      {"redrive_all", "{'limit':0}", "redrive_all: the limit is from 1 to 10000"},
      {
        "set_preference", "{'tenant':'t','subject':'s','channel':'local','enabled':true}", "address"
      },
      {"retire", "{'limit':1000000}", "forget: the limit is from 1 to 100000"},
      {"retire", "{'limit':" + nested(2_000) + "}", "limit: not a whole number"},
      {"retire", "{'limit':1,'x':" + nested(2_000) + "}", "x: retire has no such argument"},
      {"retire", nested(2_000), "data: not a JSON object"},
      {"retire", nested(100_000), "data: nested too deeply"},
    };
    int offset = 0;
    for (String[] one : wrong) {
      String[] said = one;
      refused("w" + offset, one[0], json(one[1]))
          .as(one[0] + " " + Texts.storable(one[1], 200))
          .satisfies(reason -> assertThat(reason).startsWith(said[2]));
      OutboxEvent.DeadLetter letter =
          (OutboxEvent.DeadLetter)
              db.events().stream()
                  .filter(OutboxEvent.DeadLetter.class::isInstance)
                  .toList()
                  .getLast();
      assertThat(letter.value()).isEqualTo(json(one[1]).getBytes(UTF_8));
      assertThat(letter.offset()).isEqualTo(offset++);
    }
    assertThat(db.column("select * from escapement.actions where source is not null")).isEmpty();
    assertThat(plain(execute("sound", "pause", json("{'scope':'kind','name':'work'}"))))
        .containsExactly("kind work=PAUSED");
    assertThat(receipts()).hasSize(wrong.length + 1);
  }

  @Test
  void sourcesAndIdsAreBoundedAsThoseOfRequests() {
    String sound = json("{'scope':'kind','name':'work'}");
    String[][] wrong = {
      {"", "1", "source: must have 1 to 1024 bytes"},
      {"é".repeat(513), "1", "source: must have 1 to 1024 bytes"},
      {"/a\nb", "1", "source: has control characters"},
      {"escapement:x", "1", "source: must not begin with escapement:"},
      {"/a", "", "id: must have 1 to 512 bytes"},
      {"/a", "i".repeat(513), "id: must have 1 to 512 bytes"},
      {"/a", "1\u0085", "id: has control characters"},
    };
    for (String[] one : wrong) {
      CommandAnswer.Decided answer =
          decided(operator.command(from(one[0], one[1], "pause", sound)));
      assertThat(answer.decision()).isEqualTo(CommandDecision.INVALID);
      assertThat(answer.reason()).isEqualTo(one[2]);
    }
    assertThat(db.column("select name from escapement.paused")).isEmpty();
  }

  @Test
  void aValueBeyondTheLimitIsNotExecuted() {
    db.execute("update escapement.ledger set max_payload_bytes = 20");
    CommandAnswer.Decided answer =
        decided(command("1", "pause", json("{'scope':'kind','name':'work'}")));
    assertThat(answer.decision()).isEqualTo(CommandDecision.OVERSIZE);
    assertThat(db.events()).hasSize(1);
    assertThat(db.column("select name from escapement.paused")).isEmpty();
  }

  @Test
  void whatWasRefusedBeforeKeepsItsReason() {
    CommandRecord refused =
        new CommandRecord.Refused(
            new PositionAdvance(new PartitionKey(TOPIC, topicId, 3), null, 1),
            0,
            CommandDecision.INVALID,
            "id: miss\u0000ing",
            null,
            null,
            "pause",
            new byte[] {1},
            RecordEnvelope.EMPTY);
    CommandAnswer.Decided answer = decided(operator.command(refused));
    assertThat(answer.reason()).isEqualTo("id: miss\ufffding");
    assertThat(receipts().getFirst().source()).isNull();
    assertThat(db.events()).hasSize(2);
  }

  @Test
  void theReceiptSaysWhenAnAmbiguousCronExpressionFires() {
    String schedule = json("{'source':'/s','name':'n','kind':'work','cron':'0 15 10 ? * 2-6'}");

    assertThat(decided(command("1", "define_schedule", schedule)).reason())
        .contains("Tuesday", "Saturday");
  }

  @Test
  void aDurationNeedsAUnitAndAnOffsetNoColon() {
    String schedule =
        json(
            "{'source':'/s','name':'n','kind':'work','anchor':'2027-01-01T00:00:00+0000','every':'%s'}");

    refused("1", "define_schedule", schedule.formatted("900000")).contains("every", "with a unit");
    assertThat(plain(execute("2", "define_schedule", schedule.formatted("900000 ms"))))
        .containsExactly("/s|n=CREATED");
  }

  /** Who may write to a tenant's topic may not touch the requests of others. */
  @Test
  void aCommandOnATenantsTopicConcernsOnlyItsRequests() {
    submit("a", "work");
    String tenant = db.column("select tenant from escapement.task").getFirst();
    String data = json("{'event_id':'a'}");
    CommandRecord first = from("/test", "1", "escapement.cancel", data);
    assertThat(plain(decided(ingest.command(first, "stranger")).results()))
        .containsExactly("/test|a=NOT_FOUND");
    CommandRecord second = from("/test", "2", "escapement.cancel", data);
    assertThat(decided(ingest.command(second, tenant)).results())
        .extracting(CommandResult::result)
        .containsExactly("CANCELLED_UNSTARTED");
  }

  @Test
  void anApplicationCantUseUpTheIdsOfOperators() {
    CommandRecord taken = from("/ops", "1", "escapement.cancel", json("{'event_id':'a'}"));
    assertThat(decided(ingest.command(taken, null)).decision()).isEqualTo(CommandDecision.EXECUTED);
    execute("1", "pause", json("{'scope':'kind','name':'work'}"));
  }

  /** A bulk act that fails half-way leaves nothing of its first half. */
  @Test
  void aFunctionThatFailsIsUndoneAsAWhole() {
    define("mail", "letter");
    long first = parked("a");
    long second = parked("b");
    db.execute(
        """
        create function public.no_second() returns trigger language plpgsql as $$
        begin
          if new.id = %d then raise exception 'not this one' using errcode = 'ES001'; end if;
          return new;
        end $$;
        create trigger no_second before update on escapement.task
          for each row execute function public.no_second()
        """
            .formatted(second));
    refused("1", "resolve_all", json("{'resolution':'DONE','limit':10}")).isEqualTo("not this one");
    assertThat(db.column("select state from escapement.task order by id"))
        .containsExactly("UNKNOWN", "UNKNOWN");
    assertThat(db.outcomes()).containsOnly("parked");
    db.execute("drop trigger no_second on escapement.task");
    assertThat(plain(execute("2", "resolve_all", json("{'resolution':'DONE','limit':10}"))))
        .startsWith(first + " DONE=DONE", second + " DONE=DONE");
  }

  /** A quarantine on a partition that stands at an offset. */
  private CommandRecord command(int partition, long offset, String id, String data) {
    return new CommandRecord.Command(
        new PositionAdvance(
            new PartitionKey(TOPIC, topicId, partition), offset == 0 ? null : offset, offset + 1),
        offset,
        "/ops",
        id,
        "quarantine",
        data,
        Instant.now(),
        data.getBytes(UTF_8),
        RecordEnvelope.EMPTY);
  }

  private List<CommandResult> stored(String id) {
    List<String> targets =
        db.column(
            "select target from escapement.actions where event_id = '" + id + "' order by id");
    List<String> words =
        db.column(
            "select result from escapement.actions where event_id = '" + id + "' order by id");
    List<CommandResult> stored = new ArrayList<>();
    for (int i = 0; i < targets.size(); i++) {
      stored.add(new CommandResult(targets.get(i), words.get(i)));
    }
    return stored;
  }

  private List<String> commandNames() {
    return db.column(
        """
        select proname from pg_proc p
        where pronamespace = 'escapement'::regnamespace
          and has_function_privilege('escapement_operator', p.oid, 'execute')
          and not starts_with(proname, 'internal_') and proname not in (
            'command', 'audit', 'clock', 'fold', 'outcome', 'positions',
                              'slot_state', 'submit', 'stop_position', 'unserved',
                              'idempotency_key', 'enqueue', 'history',
                              'find_tasks', 'status_of', 'activity', 'retry', 'cancel_one',
                              'retime_schedule', 'run_now',
                              'reschedule_request', 'enqueue_all',
                              'problems', 'failures', 'figures', 'payload', 'sources_of',
                              'schedule_task', 'cancel_task', 'reschedule_task', 'find_task',
                              'find_schedule', 'preview_schedule',
                              'publish', 'task_result', 'await_result',
                              -- not for callers that nobody has authenticated
                              'grant_source', 'revoke_source', 'grant_kind', 'revoke_kind',
                              'grant_application', 'setup_application', 'reset_kind',
                              'reset_channel', 'define_kafka_channel')
        """);
  }

  private List<String> parameters(String function) {
    return db
        .column(
            """
            select unnest(proargnames[1:pronargs]) from pg_proc
            where pronamespace = 'escapement'::regnamespace and proname = '%s'
            """
                .formatted(function))
        .stream()
        .map(name -> name.substring("p_".length()))
        .toList();
  }

  private static String[] of(String... texts) {
    return texts;
  }

  private static String nested(int levels) {
    return "[".repeat(levels) + "]".repeat(levels);
  }
}
