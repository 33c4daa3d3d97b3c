package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import io.escapement.bench.sql.ClaimLateness;
import io.escapement.client.ClientConfig;
import io.escapement.client.ClientConfig.WhenFull;
import io.escapement.client.EscapementClient;
import io.escapement.client.Receipt;
import io.escapement.client.Request;
import io.escapement.config.Key;
import io.escapement.config.Key.Group;
import io.escapement.ledger.operations.OperatorLedger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "pressure",
    description = {
      "Overloads one tenant with five times its drain rate. Compares clients that only retry refused"
          + " requests with clients that follow the pressure topic, and measures the lateness of"
          + " another tenant."
    })
final class PressureBench extends BenchCommand {

  private static final Duration DEADLINE = Duration.ofMinutes(15);

  /** The number of warm-up requests of each producer. */
  private static final int WARM_UP_REQUESTS = 5;

  private static final String BUSY = BenchInstance.tenant(0);
  private static final String OTHER = BenchInstance.tenant(1);

  private final Amount producers = amount("--producers", 200, 4, "Producers of the busy tenant.");
  private final Amount clients = amount("--clients", 20, 2, "Clients shared by the producers.");
  private final Amount drain = amount("--drain", 200, 50, "Tasks of the busy tenant per second.");
  private final Amount overload =
      amount("--overload", 5, 2, "Request rate, as a multiple of --drain.");
  private final Amount seconds = amount("--seconds", 10, 1, "Seconds of overload.");
  private final Amount budget =
      amount("--budget", 1_000, 20, "Budget of the busy tenant, in tasks.");
  private final Amount rate = amount("--rate", 50, 20, "Tasks of the other tenant per second.");

  @Option(
      names = "--svg",
      paramLabel = "FILE",
      description = "Also draw the figures of the last repeat into this file.")
  private @Nullable Path svg;

  private final Figures figures = new Figures("pressure");
  private final List<Result> last = new ArrayList<>();

  private record Result(String name, double refused, double seconds, double p99Millis) {}

  PressureBench() {
    super(Group.LEDGER, Group.KAFKA, Group.INGEST, Group.RELAY, Group.DISPATCHER);
  }

  @Override
  Figures measure(BenchRun run) {
    repeat(
        run,
        () -> {
          last.clear();
          last.add(measure(run, "no more than is drained", WhenFull.RETRY, overload.value()));
          last.add(measure(run, "refused requests are sent again", WhenFull.RETRY, 1));
          last.add(measure(run, "clients heed the pressure", WhenFull.WAIT, 1));
        });
    draw();
    return figures;
  }

  /**
   * Measures one case.
   *
   * @param stretch how many times longer the producers take to send the same
   */
  private Result measure(BenchRun run, String name, WhenFull whenFull, int stretch) {
    Map<Key, String> settings =
        Map.of(Key.DISPATCHER_KIND_LIMITS, SlowBenchHandler.KIND + "=64@" + drain.value());
    try (BenchInstance instance = run.instance(settings)) {
      instance.setUp(2);
      try (OperatorLedger operator = new OperatorLedger(instance.config().ledger())) {
        operator.run("select escapement.set_tenant(?, ?)", BUSY, (long) budget.value());
      }
      List.of("relay", "ingest", "views").forEach(instance::start);
      instance.startWarmDispatcher(instance.shape(BenchHandler.KIND, 1, 1));
      return measure(run, instance, name, whenFull, stretch);
    }
  }

  private Result measure(
      BenchRun run, BenchInstance instance, String name, WhenFull whenFull, int stretch) {
    try (CommittedReader receipts =
            CommittedReader.follow(instance, instance.names().receipts(), (receipt, nanos) -> {});
        TaskSender other = new TaskSender(instance, OTHER, 1)) {
      run.pace(rate.value(), rate.value() * warmUpSeconds(), i -> other.send());
      Instant from = instance.database().clock();
      int requests = drain.value() * overload.value() * seconds.value();
      int measured = 0;
      List<EscapementClient> opened = new ArrayList<>();
      long start;
      try {
        for (int i = 0; i < clients.value(); i++) {
          ClientConfig config = instance.assembly().clientConfig();
          opened.add(
              EscapementClient.create(
                  config.withTenant(BUSY).withDeadline(DEADLINE).withWhenFull(whenFull)));
        }
        // Clients and parts that are cold would decide the result.
        CompletableFuture<?> warm = send(opened, WARM_UP_REQUESTS, 1);
        instance.await("the first receipts", warm::isDone);
        warm.join();
        start = System.nanoTime();
        CompletableFuture<?> answered = send(opened, requests / producers.value(), stretch);
        while (!answered.isDone() || instance.database().outstanding(BUSY) > 0) {
          run.pace(rate.value(), rate.value(), i -> other.send());
          measured += rate.value();
        }
        answered.join();
      } finally {
        // close() waits for open requests, and would hold up a benchmark that was stopped.
        opened.forEach(client -> Thread.startVirtualThread(client::close));
      }
      double took = (System.nanoTime() - start) / 1e9;
      instance.await("the other tenant's tasks", () -> instance.database().outstanding("") == 0);
      ClaimLateness lateness = instance.lateness(from, measured);
      int sent =
          requests
              + WARM_UP_REQUESTS * producers.value()
              + measured
              + rate.value() * warmUpSeconds();
      instance.await("all receipts", () -> receipts.count() >= sent);
      double refused = (double) (receipts.count() - sent) / requests;
      figures.add(name, "refused_per_accepted", refused, "records");
      figures.add(name, "drained_s", took, "s");
      figures.add(name, lateness);
      run.print(
          "  %s: %.3f refused for each accepted task, %.0f s; other tenant's p99 %.1f ms",
          name, refused, took, lateness.p99Millis());
      return new Result(name, refused, took, lateness.p99Millis());
    }
  }

  /** Each producer sends at its own constant rate, whatever the answers. */
  private CompletableFuture<?> send(List<EscapementClient> opened, int each, int stretch) {
    List<CompletableFuture<?>> answers = new ArrayList<>();
    long period = Duration.ofSeconds((long) seconds.value() * stretch).toNanos() / each;
    for (int p = 0; p < producers.value(); p++) {
      EscapementClient client = opened.get(p % opened.size());
      long first = System.nanoTime() + period * p / producers.value();
      answers.add(
          CompletableFuture.runAsync(
              () -> produce(client, each, first, period).join(), Thread::startVirtualThread));
    }
    return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new));
  }

  private static CompletableFuture<Void> produce(
      EscapementClient client, int requests, long firstNanos, long periodNanos) {
    CompletableFuture<?>[] answers = new CompletableFuture<?>[requests];
    for (int i = 0; i < requests; i++) {
      LockSupport.parkNanos(firstNanos + i * periodNanos - System.nanoTime());
      Request request = Request.of(SlowBenchHandler.KIND).data("1");
      answers[i] = client.submit(request).thenAccept(PressureBench::requireAccepted);
    }
    return CompletableFuture.allOf(answers);
  }

  private static void requireAccepted(Receipt receipt) {
    if (!(receipt instanceof Receipt.Accepted)) {
      throw new CommandFailure("a request was not accepted: " + receipt);
    }
  }

  /** Three groups of bars, each scaled to its longest. */
  private void draw() {
    if (svg == null) {
      return;
    }
    StringBuilder drawing =
        new StringBuilder(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"720\" height=\"290\""
                + " font-family=\"sans-serif\" font-size=\"13\">\n"
                + "<rect width=\"720\" height=\"290\" fill=\"white\"/>\n");
    int y = 20;
    y = bars(drawing, y, "refused records for each accepted task", Result::refused, "%.2f");
    y = bars(drawing, y, "seconds until all tasks were done", Result::seconds, "%.0f");
    bars(drawing, y, "lateness of another tenant, p99 in ms", Result::p99Millis, "%.0f");
    try {
      Files.writeString(svg, drawing.append("</svg>\n"));
    } catch (IOException e) {
      throw CommandFailure.usageError("--svg: " + svg + " can't be written: " + e, e);
    }
  }

  private int bars(
      StringBuilder drawing, int top, String title, ToDoubleFunction<Result> value, String format) {
    double longest = last.stream().mapToDouble(value).max().orElse(1);
    int y = top;
    drawing.append("<text x=\"10\" y=\"%d\" font-weight=\"bold\">%s</text>\n".formatted(y, title));
    for (Result bar : last) {
      y += 20;
      double length = longest == 0 ? 0 : 380 * value.applyAsDouble(bar) / longest;
      drawing.append(
          String.format(
              Locale.ROOT,
              "<text x=\"10\" y=\"%d\">%s</text>"
                  + "<rect x=\"240\" y=\"%d\" width=\"%.1f\" height=\"13\" fill=\"%s\"/>"
                  + "<text x=\"%.1f\" y=\"%d\">%s</text>\n",
              y,
              bar.name(),
              y - 11,
              Math.max(length, 1),
              bar.name().startsWith("clients") ? "#2a7" : "#999",
              248 + length,
              y,
              String.format(Locale.ROOT, format, value.applyAsDouble(bar))));
    }
    return y + 30;
  }
}
