package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import io.escapement.cli.StopSignal;
import io.escapement.cli.base.ConfiguredCommand;
import io.escapement.config.Config;
import io.escapement.config.Key.Group;
import io.escapement.kafka.KafkaMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/** Runs a benchmark and prints the figures. */
abstract class BenchCommand extends ConfiguredCommand {

  @Option(
      names = "--given",
      description =
          "Use the servers in the settings ledger.* and kafka.* instead of embedded ones. Each case"
              + " creates its own database and topics and deletes them; existing ledgers are not"
              + " changed. The database user must be allowed to create databases and roles.")
  private boolean given;

  @Option(
      names = "--dir",
      paramLabel = "DIRECTORY",
      description =
          "Directory for the data of the embedded servers. Default: a temporary directory.")
  private @Nullable Path directory;

  @Option(
      names = "--json",
      paramLabel = "FILE",
      description = "Also write the figures to this file, one JSON object per line.")
  private @Nullable Path json;

  @Option(
      names = "--quick",
      description = "Use very few records, to test the benchmark itself. The figures mean nothing.")
  private boolean quick;

  private final List<Amount> amounts = new ArrayList<>();
  private final Amount repeats;

  BenchCommand(Group... groups) {
    this(3, groups);
  }

  BenchCommand(int usualRepeats, Group... groups) {
    super(groups);
    repeats =
        amount(
            "--repeats",
            usualRepeats,
            1,
            "How often each case is measured; the medians are reported.");
  }

  abstract Figures measure(BenchRun run);

  /** Refuses options that contradict each other, before servers are started. */
  void checkOptions() {}

  /** Whether it has the option {@code --no-kafka}. */
  boolean offersNoKafka() {
    return false;
  }

  /** Whether what the options select can be measured without Kafka. */
  boolean runsWithoutKafka() {
    return offersNoKafka();
  }

  /** Adds an option with its default values, the second one for {@code --quick}. */
  final Amount amount(String name, int usual, int quickly, String meaning) {
    Amount amount = new Amount(name, usual, quickly, meaning);
    amounts.add(amount);
    return amount;
  }

  final Amount tenants() {
    return amount("--tenants", 10, 10, "Number of tenants.");
  }

  final Amount payload() {
    return amount("--payload", 200, 200, "Payload of a task in bytes.");
  }

  final void repeat(BenchRun run, Runnable measurement) {
    for (int repeat = 1; repeat <= repeats.value(); repeat++) {
      run.print("repeat %d", repeat);
      measurement.run();
    }
  }

  /** Measures all cases in each repeat. Their order rotates, because the first may be faster. */
  final <C, R> void inTurns(
      BenchRun run, List<C> cases, Function<C, R> measurement, Consumer<Map<C, R>> report) {
    List<C> order = new ArrayList<>(cases);
    repeat(
        run,
        () -> {
          Map<C, R> results = new HashMap<>();
          order.forEach(one -> results.put(one, measurement.apply(one)));
          report.accept(results);
          Collections.rotate(order, 1);
        });
  }

  final boolean isQuick() {
    return quick;
  }

  final int sized(int usual, int quickly) {
    return quick ? quickly : usual;
  }

  /** Duration of the load before latencies are measured. */
  final int warmUpSeconds() {
    return sized(10, 1);
  }

  @Override
  protected final void addOptions(CommandSpec spec) {
    amounts.forEach(amount -> spec.addOption(amount.option));
    if (offersNoKafka()) {
      addNoKafka(spec, "Run Escapement on PostgreSQL alone.");
    }
  }

  @Override
  public final Integer call() throws IOException {
    // Find invalid options and an unwritable file before the benchmark runs for minutes.
    amounts.forEach(Amount::value);
    checkOptions();
    write(List.of());
    Config config = config();
    boolean kafka = !KafkaMode.isOff(config);
    if (!kafka && !runsWithoutKafka()) {
      throw CommandFailure.usageError(
          "only latency, commits, startup and dispatch --case application can run without Kafka",
          null);
    }
    StopSignal stop = StopSignal.install();
    BooleanSupplier stopped = () -> stop.requested().isDone();
    print(
        given
            ? "using the configured servers"
            : "starting PostgreSQL" + (kafka ? " and Kafka" : ""));
    Figures figures;
    try (BenchRun run =
        given
            ? BenchRun.onConfiguredServers(config, stopped, this::print)
            : BenchRun.onEmbeddedServers(config, directory, stopped, this::print)) {
      figures = measure(run);
    }
    print("");
    print(figures.table());
    write(figures.json());
    return DONE;
  }

  private void write(List<String> lines) {
    if (json != null) {
      try {
        Files.write(json, lines);
      } catch (IOException e) {
        throw CommandFailure.usageError("--json: " + json + " can't be written: " + e, e);
      }
    }
  }

  /** An option with a positive number. */
  final class Amount {
    private final String name;
    private final int usual;
    private final int quickly;
    private final OptionSpec option;
    private int least = 1;
    private int most = Integer.MAX_VALUE;

    private Amount(String name, int usual, int quickly, String meaning) {
      this.name = name;
      this.usual = usual;
      this.quickly = quickly;
      String otherwise = quickly == usual ? "" : ", or " + quickly + " with --quick";
      this.option =
          OptionSpec.builder(name)
              .paramLabel("N")
              .type(Integer.class)
              .description(meaning + " Default: " + usual + otherwise)
              .build();
    }

    Amount atLeast(int minimum) {
      least = minimum;
      return this;
    }

    Amount atMost(int maximum) {
      most = maximum;
      return this;
    }

    int value() {
      int value = option.getValue() instanceof Integer asked ? asked : sized(usual, quickly);
      if (value < least || value > most) {
        String bound = value < least ? "at least " + least : "at most " + most;
        throw CommandFailure.usageError(name + " is " + value + "; it must be " + bound, null);
      }
      return value;
    }
  }
}
