package io.escapement.demo.sample;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.escapement.client.Request;
import io.escapement.demo.handlers.BookingHandler;
import io.escapement.demo.handlers.InvoiceHandler;
import io.escapement.demo.handlers.ReminderHandler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** Decides which requests the sample sends, and when. Not thread-safe. */
final class SampleRequests {

  // The sample's SQL files know its tasks by these sources.
  private static final String SHOP = "/demo/shop";
  private static final String BILLING = "/demo/billing";

  /** The first ones are the busiest. */
  private static final List<String> TENANTS =
      List.of("acme", "globex", "initech", "umbrella", "hooli");

  private static final String NO_FAULT = "";
  private static final int CHANGES_OF_ACCOUNT = 4;

  private final RandomGenerator random;
  private final LongSupplier numbers;
  private final List<Series> series = new ArrayList<>();

  /** The numbers become ids, so none may come twice. */
  SampleRequests(RandomGenerator random, LongSupplier numbers) {
    this.random = random;
    this.numbers = numbers;
    // The second of the first request, and the mean seconds between two.
    add(InvoiceHandler.KIND, 0, 1, this::invoice);
    add(ReminderHandler.KIND, 0, 2, this::reminder);
    add(BookingHandler.KIND, 0, 8, () -> booking(random.nextInt(2, 31)));
    add(BookingHandler.KIND, 1, 60, () -> booking(random.nextInt(120, 480)));
    add(SampleHandler.REPORT, 1, 4, this::report);
    add(SampleHandler.PAYMENT, 0, 1, () -> payment(NO_FAULT));
    add(SampleHandler.PAYMENT, 3, 8, () -> payment(SampleHandler.TIMEOUT));
    add(SampleHandler.PAYMENT, 0, 300, () -> payment(SampleHandler.OUTAGE));
    add(SampleChannel.KIND, 0, 5, () -> sms(NO_FAULT));
    add(SampleChannel.KIND, 4, 420, () -> sms(SampleChannel.UNKNOWN_NUMBER));
    add(SampleChannel.KIND, 6, 900, () -> sms(SampleChannel.LOST_ANSWER));
    series.add(new Series(SampleHandler.ACCOUNT, 0, 20, () -> accountChanges(NO_FAULT)));
    series.add(
        new Series(SampleHandler.ACCOUNT, 5, 60, () -> accountChanges(SampleHandler.TIMEOUT)));
  }

  private void add(String kind, double firstSecond, double meanSeconds, Supplier<Request> request) {
    series.add(new Series(kind, firstSecond, meanSeconds, () -> List.of(request.get())));
  }

  /** What is due at this time since the start. Missed requests are not made up for. */
  List<Request> due(Duration elapsed, Set<String> kindsToSkip) {
    double second = elapsed.toMillis() / 1000.0;
    List<Request> due = new ArrayList<>();
    for (Series one : series) {
      if (one.nextSecond <= second) {
        one.nextSecond = second + one.meanSeconds * random.nextDouble(0.5, 1.5) / load(second);
        if (!kindsToSkip.contains(one.kind)) {
          due.addAll(one.requests.get());
        }
      }
    }
    return due;
  }

  /** Between 0.5 and 1.5: a wave of 17 minutes, and a smaller one of 5. */
  private static double load(double second) {
    double turns = 2 * Math.PI * second / 60;
    return 1 + 0.35 * Math.sin(turns / 17) + 0.15 * Math.sin(turns / 5);
  }

  private Request invoice() {
    ObjectNode data = data(NO_FAULT).put("customer", customer()).put("currency", "EUR");
    data.putArray("lines").addObject().put("item", "double room").put("cents", cents());
    return request(InvoiceHandler.KIND, BILLING, "invoice", data);
  }

  private Request reminder() {
    ObjectNode data = data(NO_FAULT).put("template", "check-in").put("language", "en");
    return request(ReminderHandler.KIND, SHOP, "reminder", data).subject(customer());
  }

  private Request booking(int minutes) {
    long number = numbers.getAsLong();
    ObjectNode data = data(NO_FAULT).put("number", number).put("nights", random.nextInt(1, 8));
    return request(BookingHandler.KIND, SHOP, "booking", number, data)
        .in(Duration.ofMinutes(minutes));
  }

  private Request report() {
    ObjectNode data = data(NO_FAULT).put("report", "occupancy").put("pages", random.nextInt(2, 6));
    return request(SampleHandler.REPORT, BILLING, "report", data);
  }

  private Request payment(String fault) {
    ObjectNode data =
        data(fault).put("customer", customer()).put("cents", cents()).put("currency", "EUR");
    return request(SampleHandler.PAYMENT, BILLING, "payment", data);
  }

  private Request sms(String fault) {
    ObjectNode data =
        data(fault)
            .put("to", "+1 202 555 01" + random.nextInt(10, 100))
            .put("text", "Your room is ready.");
    return request(SampleChannel.KIND, SHOP, "sms", data);
  }

  /** Requests with one key. If the first one fails, the others wait for its retry. */
  private List<Request> accountChanges(String fault) {
    String tenant = tenant();
    String account = "account-" + random.nextInt(100, 1000);
    List<Request> changes = new ArrayList<>();
    for (int revision = 1; revision <= CHANGES_OF_ACCOUNT; revision++) {
      ObjectNode data =
          data(revision == 1 ? fault : NO_FAULT).put("account", account).put("revision", revision);
      changes.add(request(SampleHandler.ACCOUNT, SHOP, "sync", data).tenant(tenant).key(account));
    }
    return changes;
  }

  private Request request(String kind, String source, String noun, ObjectNode data) {
    return request(kind, source, noun, numbers.getAsLong(), data);
  }

  private Request request(String kind, String source, String noun, long number, ObjectNode data) {
    return Request.of(kind)
        .source(source)
        .id(noun + "-" + number)
        .tenant(tenant())
        .data(data.toString());
  }

  private static ObjectNode data(String fault) {
    ObjectNode data = JsonNodeFactory.instance.objectNode();
    return fault.isEmpty() ? data : data.put("simulate", fault);
  }

  private String tenant() {
    return TENANTS.get(
        Math.min(random.nextInt(TENANTS.size()), random.nextInt(2 * TENANTS.size())));
  }

  private String customer() {
    return "customer-" + random.nextInt(100, 1000);
  }

  private int cents() {
    return 50 * random.nextInt(80, 900);
  }

  private static final class Series {
    final String kind;
    final double meanSeconds;
    final Supplier<List<Request>> requests;
    double nextSecond;

    Series(String kind, double firstSecond, double meanSeconds, Supplier<List<Request>> requests) {
      this.kind = kind;
      this.nextSecond = firstSecond;
      this.meanSeconds = meanSeconds;
      this.requests = requests;
    }
  }
}
