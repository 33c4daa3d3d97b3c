package io.escapement.ledger;

import static io.escapement.ledger.LedgerDuo.pick;
import static io.escapement.ledger.LedgerModel.NONE;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.LedgerModel.Asked;
import io.escapement.ledger.ModelCoverage.Case;
import io.escapement.ledger.ModelKeys.Mode;
import io.escapement.ledger.ModelOwners.Application;
import io.escapement.ledger.ModelOwners.Grant;
import io.escapement.ledger.dispatch.Observation;
import java.util.List;
import java.util.SplittableRandom;

/** Two applications of a {@link LedgerDuo} declare, request and claim kinds with similar names. */
final class OwnerCommands implements FeatureCommands {

  private static final List<String> KINDS =
      List.of("booking.close", "booking.remind", "shop.cart", "account");

  /** Each is also the name of a kind; an operator has defined the last. */
  private static final List<String> GROUPS = List.of("account", "account", "booking.close", "fax");

  private final LedgerDuo duo;
  private final LedgerModel model;
  private final ModelOwners owners;
  private final WorkCommands work;
  private final ClaimCommands claims;
  private final ApplicationCommands applications;

  OwnerCommands(
      LedgerDuo duo, WorkCommands work, ClaimCommands claims, ApplicationCommands applications) {
    this.duo = duo;
    this.model = duo.model;
    this.owners = model.owners;
    this.work = work;
    this.claims = claims;
    this.applications = applications;
  }

  /** The second application comes when the first has a kind with its prefix. */
  @Override
  public void begin() {
    setUp(Application.SHOP);
    declare(Application.SHOP, "booking.close", "default", new Mode(false, "account", NONE));
    setUp(Application.BOOKING);
  }

  @Override
  public void apply(SplittableRandom random) {
    Application application = pick(random, owners.applications);
    switch (random.nextInt(12)) {
      case 0, 1, 2 -> {
        if (!model.locks.hasDeclarationOf(application)) {
          declare(
              application,
              pick(random, KINDS),
              pick(random, LedgerDuo.QUEUES),
              new Mode(random.nextInt(3) == 0, pick(random, GROUPS), NONE));
        }
        requestEachKind(random);
      }
      case 3, 4 ->
          grant(
              pick(random, owners.kinds()), new Grant(random.nextBoolean(), random.nextInt(4) > 0));
      case 5 ->
          applications.enqueue(asked(application, pick(random, owners.kinds()), random), model.now);
      case 6 -> completeWithoutTheRight(application);
      case 7, 8 -> claims.claim(application, random);
      default -> {
        requestEachKind(random);
        work.claim(
            application,
            duo.some(random, 4, t -> t.waits() && KINDS.contains(t.intent.asked.kind())),
            random);
      }
    }
  }

  private void setUp(Application application) {
    duo.say("set up " + application);
    duo.rows.application.run(
        "select setup_application('%s', null, '%s')"
            .formatted(application.login(), application.word()));
    owners.applications.add(application);
  }

  private void declare(Application application, String name, String queue, Mode mode) {
    duo.say("%s declares %s in %s with %s".formatted(application, name, queue, mode));
    String call =
        "select result <> 'REFUSED' from declare_kind('%s', '%s', '%s', null, 3, '30 min', '1 hour', '10 min', '50 min', '%s', '%s')"
            .formatted(
                application.source(),
                name,
                queue,
                mode.replaces() ? "REPLACE" : "ORDERED",
                mode.group());
    if (owners.isReserved(application, name)) {
      assertThatThrownBy(() -> duo.answer(LedgerDuo.as(application, call)))
          .hasMessageContaining("its name is granted to another login");
      return;
    }
    boolean owns = owners.declare(application, name);
    model.coverage.reachIf(
        owns
            && model.keys.modes.values().stream()
                .anyMatch(m -> m.group().equals(application.other() + " " + mode.group())),
        Case.GROUP_NAME_IN_BOTH_APPLICATIONS);
    duo.agree(owns, duo.answer(LedgerDuo.as(application, call)).equals("t"));
    if (owns) {
      // A declaration can't set these.
      duo.rows.application.run(
          "update kind set backoff_jitter = 0, exhaustion = 'FAILED' where name = '" + name + "'");
      model.kinds.put(
          name, LedgerDuo.kind(name, queue, KindDefinition.Exhaustion.FAILED, List.of("local")));
      model.keys.modes.put(name, new Mode(mode.replaces(), application + " " + mode.group(), NONE));
    }
  }

  private void grant(String kind, Grant grant) {
    Application guest = owners.of(kind).other();
    duo.say("give %s %s for %s".formatted(guest, grant, kind));
    Grant old = owners.rights(guest, kind);
    owners.grants.put(kind, grant);
    if (!grant.equals(Grant.NONE)) {
      duo.rows.application.run(
          "select grant_kind('%s', '%s', p_enqueue => %s, p_claim => %s)"
              .formatted(guest.login(), kind, grant.enqueue(), grant.claim()));
    } else if (!old.equals(Grant.NONE)) {
      duo.rows.application.run("select revoke_kind('%s', '%s')".formatted(guest.login(), kind));
    }
  }

  /** With one tenant and subject, so that only their groups keep the keys apart. */
  private void requestEachKind(SplittableRandom random) {
    long same = random.nextLong();
    work.admit(
        owners.kinds().stream()
            .map(kind -> asked(owners.of(kind), kind, new SplittableRandom(same)))
            .toList());
    duo.compareRows();
  }

  private Asked asked(Application application, String kind, SplittableRandom random) {
    return model.asked(
        application.source(),
        kind + random.nextInt(100),
        pick(random, LedgerDuo.TENANTS),
        kind,
        pick(random, LedgerDuo.SUBJECTS));
  }

  /** The model does nothing, so no row may change. */
  private void completeWithoutTheRight(Application application) {
    duo.say(application + " completes the running tasks that it may not claim");
    duo.rows
        .dispatcher(application)
        .attempts()
        .observe(
            model.tasks().stream()
                .filter(t -> t.action.equals("RUN") && !model.claims.mayClaim(application, t))
                .map(t -> Observation.completed(duo.id(t), t.attempt, new byte[0]))
                .toList());
  }
}
