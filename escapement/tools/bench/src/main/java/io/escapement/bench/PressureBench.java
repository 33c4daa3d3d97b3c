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

  private static final Duration LIMIT = Duration.ofMinutes(15);

  /** Of each producer. */
  private static final int WARM_UP_REQUESTS = 5;

  private static final String BUSY = BenchInstance.tenant(0);
  private static final String OTHER = BenchInstance.tenant(1);

  private final Amount producers = amount("--producers", 200, 4, "Producers of the busy tenant.");
  private final Amount clients =
      amount("--clients", 20, 2, "Clients shared by the producers.");
  private final Amount drain = amount("--drain", 200, 50, "Tasks of the busy tenant per second.");
  private final Amount overload = amount("--overload", 5, 2, "Request rate, as a multiple of --drain.");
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
    List<BenchProcess> parts = new ArrayList<>();
    try (BenchInstance instance = run.instance(settings)) {
      instance.setUp(2);
      try (OperatorLedger operator = new OperatorLedger(instance.assembly().config().ledger())) {
        operator.run("select escapement.set_tenant(?, ?)", BUSY, (long) budget.value());
      }
      parts.add(instance.start("relay"));
      parts.add(instance.start("ingest"));
      parts.add(instance.start("views"));
      parts.add(instance.startWarmDispatcher(instance.shape(BenchHandler.KIND, 1, 1)));
      return measure(run, instance, name, whenFull, stretch, parts);
    } finally {
      parts.reversed().forEach(BenchProcess::close);
    }
  }

  private Result measure(
      BenchRun run,
      BenchInstance instance,
      String name,
      WhenFull whenFull,
      int stretch,
      List<BenchProcess> parts) {
    try (CommittedReader receipts =
            CommittedReader.follow(instance, instance.names().receipts(), (key, nanos) -> {});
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
                  config.withTenant(BUSY).withDeadline(LIMIT).withWhenFull(whenFull)));
        }
        // Clients and parts that are cold would decide the result.
        send(opened, WARM_UP_REQUESTS, 1).join();
        start = System.nanoTime();
        CompletableFuture<?> answered = send(opened, requests / producers.value(), stretch);
        while (!answered.isDone() || instance.database().outstanding(BUSY) > 0) {
          run.pace(rate.value(), rate.value(), i -> other.send());
          measured += rate.value();
        }
        answered.join();
      } finally {
        opened.forEach(EscapementClient::close);
      }
      double took = (System.nanoTime() - start) / 1e9;
      run.await(
          "the other tenant's tasks", LIMIT, parts, () -> instance.database().outstanding("") == 0);
      ClaimLateness lateness = instance.lateness(from, measured);
      int sent =
          requests
              + WARM_UP_REQUESTS * producers.value()
              + measured
              + rate.value() * warmUpSeconds();
      run.await("all receipts", LIMIT, parts, () -> receipts.count() >= sent);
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
      CompletableFuture<Void> producer = new CompletableFuture<>();
      answers.add(producer);
      Thread.ofVirtual()
          .start(
              () -> {
                List<CompletableFuture<?>> own = new ArrayList<>();
                for (int i = 0; i < each; i++) {
                  LockSupport.parkNanos(first + i * period - System.nanoTime());
                  own.add(
                      client
                          .submit(Request.of(SlowBenchHandler.KIND).data("1"))
                          .thenAccept(PressureBench::requireAccepted));
                }
                var unused =
                    CompletableFuture.allOf(own.toArray(CompletableFuture[]::new))
                        .whenComplete(
                            (done, error) -> {
                              if (error == null) {
                                producer.complete(null);
                              } else {
                                producer.completeExceptionally(error);
                              }
                            });
              });
    }
    return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new));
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
    y = bars(drawing, y, "refused records for each accepted task", last, 0);
    y = bars(drawing, y, "seconds until all tasks were done", last, 1);
    bars(drawing, y, "lateness of another tenant, p99 in ms", last, 2);
    try {
      Files.writeString(svg, drawing.append("</svg>\n"));
    } catch (IOException e) {
      throw CommandFailure.usageError("--svg: " + svg + " can't be written: " + e, e);
    }
  }

  private static int bars(
      StringBuilder drawing, int top, String title, List<Result> bars, int which) {
    double longest = bars.stream().mapToDouble(bar -> value(bar, which)).max().orElse(1);
    int y = top;
    drawing.append("<text x=\"10\" y=\"%d\" font-weight=\"bold\">%s</text>\n".formatted(y, title));
    for (Result bar : bars) {
      y += 20;
      double length = longest == 0 ? 0 : 380 * value(bar, which) / longest;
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
              which == 0
                  ? String.format(Locale.ROOT, "%.2f", value(bar, which))
                  : Math.round(value(bar, which))));
    }
    return y + 30;
  }

  private static double value(Result result, int which) {
    return switch (which) {
      case 0 -> result.refused();
      case 1 -> result.seconds();
      default -> result.p99Millis();
    };
  }
}
