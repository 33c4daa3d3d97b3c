package io.escapement.cli;

import io.escapement.cli.base.ConfiguredCommand;
import io.escapement.config.ConfigException;
import io.escapement.config.Key.Group;
import io.escapement.doctor.AffectedPart;
import io.escapement.doctor.Doctor;
import io.escapement.doctor.Finding;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

@Command(
    name = "doctor",
    description = {
      "Checks the database, its schema and limits, Kafka's topics and the settings.",
      "Prints one line per problem, with the fix.",
      "Exits with 1 if there are errors, and with 0 if there are only warnings."
    })
final class DoctorCommand extends ConfiguredCommand {

  private static final String NAMES =
      "ingest, relay, dispatch, views, console, migrate, submit or server";

  @Option(
      names = "--part",
      paramLabel = "PART",
      split = ",",
      description =
          "Check that this login and Kafka user can run this part: "
              + NAMES
              + ". Can be repeated. Default: the servers, and the parts whose roles the login has.")
  private List<String> parts = List.of();

  DoctorCommand() {
    super(
        Group.LEDGER,
        Group.KAFKA,
        Group.TOPICS,
        Group.INGEST,
        Group.RELAY,
        Group.DISPATCHER,
        Group.CONSOLE);
  }

  @Override
  protected void addOptions(CommandSpec ownSpec) {
    addNoKafka(ownSpec, "Check for PostgreSQL alone, also before the ledger exists.");
  }

  @Override
  public Integer call() {
    Set<AffectedPart> named = EnumSet.noneOf(AffectedPart.class);
    parts.forEach(name -> named.addAll(partsNamed(name.strip())));
    Doctor.Report report = new Doctor(config()).examine(named);
    List<Finding> findings = report.findings();
    findings.forEach(finding -> print(finding.line()));
    if (!report.parts().isEmpty()) {
      print(
          "parts checked: "
              + report.parts().stream()
                  .map(AffectedPart::command)
                  .collect(Collectors.joining(", ")));
    }
    long errors = findings.stream().filter(f -> f.severity() == Finding.Severity.ERROR).count();
    print(
        findings.isEmpty()
            ? "no findings"
            : "errors: " + errors + ", warnings: " + (findings.size() - errors));
    return errors == 0 ? DONE : FAILED;
  }

  private static Set<AffectedPart> partsNamed(String name) {
    if (name.equals("server")) {
      return EnumSet.complementOf(EnumSet.of(AffectedPart.MIGRATE, AffectedPart.SUBMIT));
    }
    return Arrays.stream(AffectedPart.values())
        .filter(part -> part.command().equals(name))
        .findAny()
        .map(Set::of)
        .orElseThrow(() -> new ConfigException("--part is '" + name + "'; write " + NAMES));
  }
}
