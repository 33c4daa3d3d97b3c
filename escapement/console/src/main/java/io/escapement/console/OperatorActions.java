package io.escapement.console;

import io.escapement.console.Reply.Page;
import io.escapement.console.Reply.Redirect;
import io.escapement.console.view.Display;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.Texts;
import io.escapement.ledger.operations.Attribution;
import io.escapement.ledger.operations.OperatorLedger.RedriveResult;
import io.escapement.ledger.operations.OperatorLedger.Resolution;
import io.escapement.ledger.operations.OperatorLedger.Scope;
import io.escapement.ledger.operations.ParkedCall;
import io.escapement.ledger.operations.PayloadText;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers the requests that need the operator's login. The ledger records who made each. */
final class OperatorActions {

  private static final Logger LOG = LoggerFactory.getLogger(OperatorActions.class);
  private static final String LOCK_TIMEOUT = "55P03";
  private static final int MAX_CALLS = 1_000;

  /** A path of this console and an encoded query: a form can't lead to another site. */
  private static final Pattern OWN_PAGE = Pattern.compile("/[a-z]*(\\?[\\w%.*+=&-]*)?");

  private final ConsoleLedger reader;
  private final ConsoleOperator operator;

  OperatorActions(ConsoleLedger reader, ConsoleOperator operator) {
    this.reader = reader;
    this.operator = operator;
  }

  /** The page does not refresh itself, because each request is recorded. */
  Page payload(long task, boolean result, String person) {
    String title = (result ? "Result" : "Payload") + " of task " + task;
    PayloadText payload = operator.payload(task, result, person);
    return new Page(title, "payload", Map.of("payload", payload, "result", result)).still();
  }

  /** A form with an invalid field leads back to its page. */
  Reply post(String path, Form form, String person) throws HttpError {
    String back = OWN_PAGE.matcher(form.text("back")).matches() ? form.text("back") : pageOf(path);
    Attribution by = new Attribution(person, form.optional("reason"));
    try {
      return switch (path) {
        case "/tasks" -> new TaskActions(reader, operator).post(form, by, back);
        case "/schedule" -> new SettingActions(reader, operator).changeSchedule(form, by, back);
        case "/limit" -> new SettingActions(reader, operator).changeLimit(form, by, back);
        case "/settle" -> resolve(form, by);
        case "/redrive" -> new Redirect(back, redriveAll(form, by));
        case "/redrive-task" -> new Redirect(back, redrive(form, by));
        case "/tenant" -> new Redirect(back, setTaskLimit(form, by));
        case "/pause", "/resume" -> new Redirect(back, setPaused(path.equals("/pause"), form, by));
        default -> throw HttpError.notFound();
      };
    } catch (HttpError e) {
      return new Redirect(back, "Nothing was changed. " + e.getMessage(), false);
    } catch (LedgerException e) {
      if (!e.blamesContent()) {
        throw e;
      }
      return new Redirect(back, "Nothing was changed. " + Display.capitalized(reasonOf(e)), false);
    }
  }

  private static String pageOf(String path) throws HttpError {
    return switch (path) {
      case "/tasks", "/settle" -> path;
      case "/schedule" -> "/schedules";
      case "/limit" -> "/limits";
      case "/redrive", "/redrive-task" -> "/failures";
      case "/pause", "/resume" -> "/work";
      case "/tenant" -> "/tenants";
      default -> throw HttpError.notFound();
    };
  }

  /** The sentence with which the ledger has refused a value. */
  static String reasonOf(LedgerException refusal) {
    return Texts.oneLine(refusal).replaceFirst("^.*?ERROR: ", "");
  }

  /** Asks for confirmation first, unless exactly one call was selected. */
  private Reply resolve(Form form, Attribution by) throws HttpError {
    Resolution answer = form.choice("answer", Resolution.class);
    String reason = form.required("reason");
    boolean all = !form.text("all").isEmpty();
    List<ParkedCall> calls =
        all
            ? reader.parkedCalls(
                List.of(), form.optional("channel"), form.optional("outcome"), MAX_CALLS)
            : selected(form.all("call"));
    if ((all || calls.size() > 1) && form.text("confirmed").isEmpty()) {
      return new Page(
              "Confirm", "confirm", Map.of("calls", calls, "answer", answer, "reason", reason))
          .still();
    }
    Map<String, List<String>> idsByResult = new TreeMap<>();
    for (ParkedCall call : calls) {
      idsByResult.computeIfAbsent(resolve(call, answer, by), r -> new ArrayList<>()).add(call.id());
    }
    StringJoiner message = new StringJoiner("; ");
    idsByResult.forEach(
        (result, ids) ->
            message.add(
                (ids.size() == 1 ? ids.getFirst() : ids.size() + " calls") + ": " + result));
    return new Redirect("/settle", message.toString());
  }

  /** Each key is {@code task/attempt}. Leaves out calls that have changed since they were shown. */
  private List<ParkedCall> selected(List<String> keys) throws HttpError {
    if (keys.isEmpty()) {
      throw new HttpError(400, "Select at least one call.");
    }
    List<Long> tasks = new ArrayList<>();
    for (String key : keys) {
      tasks.add(Form.number("call", key.split("/", 2)[0]));
    }
    List<ParkedCall> calls =
        reader.parkedCalls(tasks, null, null, tasks.size()).stream()
            .filter(call -> keys.contains(call.task() + "/" + call.attempt()))
            .toList();
    if (calls.isEmpty()) {
      throw new HttpError(400, "The selected calls have changed. Check them again.");
    }
    return calls;
  }

  private String resolve(ParkedCall call, Resolution answer, Attribution by) {
    try {
      return switch (operator.resolveIfUnchanged(call, answer, by)) {
        case DONE -> "done";
        case SCHEDULED -> "will be sent again";
        case FAILED -> "given up";
        case CANCELLED -> "cancelled";
        case BUSY, NOT_FOUND, NOT_PARKED -> "changed in the meantime, check again";
      };
    } catch (LedgerException e) {
      LOG.info("a call was not resolved", e);
      return LOCK_TIMEOUT.equals(e.sqlState()) ? "busy, try again" : "failed, try again";
    }
  }

  private String redriveAll(Form form, Attribution by) throws HttpError {
    StringJoiner message = new StringJoiner(", ").setEmptyValue("nothing to change");
    operator
        .redriveAll(form.required("failure"), by)
        .forEach((result, tasks) -> message.add(tasks + " " + words(result)));
    return message.toString();
  }

  private String redrive(Form form, Attribution by) throws HttpError {
    RedriveResult result = operator.redrive(form.number("task"), (int) form.number("attempt"), by);
    return "1 " + words(result);
  }

  private static String words(RedriveResult result) {
    return result == RedriveResult.REDRIVEN ? "queued for retry" : Display.words(result.name());
  }

  private String setPaused(boolean paused, Form form, Attribution by) throws HttpError {
    Scope scope = form.choice("scope", Scope.class);
    String name = form.required("name");
    if (paused) {
      operator.pause(scope, name, by);
    } else {
      operator.resume(scope, name, by);
    }
    return "%s %s is %s".formatted(form.text("scope"), name, paused ? "paused" : "resumed");
  }

  private String setTaskLimit(Form form, Attribution by) throws HttpError {
    String tenant = form.required("tenant");
    long tasks = form.number("tasks");
    operator.setTaskLimit(tenant, tasks, by);
    return "The task limit of %s is now %s.".formatted(tenant, Display.number(tasks));
  }
}
