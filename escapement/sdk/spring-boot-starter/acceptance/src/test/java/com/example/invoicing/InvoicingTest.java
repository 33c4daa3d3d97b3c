package com.example.invoicing;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import com.example.invoicing.Billing.FetchRates;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import java.time.Duration;
import static org.assertj.core.api.Assertions.assertThatNoException;
import com.example.invoicing.Billing.CloseMonth;
import io.escapement.tasks.TaskException;
import javax.sql.DataSource;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.hibernate.engine.jdbc.connections.spi.AbstractDataSourceBasedMultiTenantConnectionProviderImpl;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import static com.example.Servers.admin;
import static com.example.Servers.await;
import static com.example.Servers.awaitState;
import static com.example.Servers.newId;
import static io.escapement.tasks.TaskOptions.id;
import static io.escapement.tasks.TaskStatus.State.DONE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.example.Servers;
import com.example.invoicing.Billing.Bill;
import com.example.invoicing.Billing.BillMany;
import com.example.invoicing.Billing.Card;
import com.example.invoicing.Billing.Charge;
import com.example.invoicing.Billing.Envelope;
import com.example.invoicing.Billing.Pay;
import com.example.invoicing.Billing.Quote;
import com.example.invoicing.Billing.Remind;
import com.example.invoicing.Billing.Transfer;
import io.escapement.tasks.Tasks;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.security.core.AuthenticationException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.client.RestClient;

/** {@link Invoicing}, as its users and its tasks see it. */
@Tag("both-boots")
class InvoicingTest {

  private static final int CONNECTIONS = 10;

  private static ConfigurableApplicationContext context;
  private static Tasks tasks;
  private static Billing billing;

  @BeforeAll
  static void start() {
    context = Servers.application(Invoicing.class).run("--spring.config.name=invoicing");
    tasks = context.getBean(Tasks.class);
    billing = context.getBean(Billing.class);
  }

  @AfterAll
  static void stop() {
    context.close();
  }

  @Test
  void requestsThatAwaitResultsLeaveTheHandlersTheirConnections() throws Exception {
    withEmptyPool(customer -> () -> assertThat(get("/quote", customer)).isEqualTo(2 * customer));
  }

  @Test
  void requestsScheduleOutsideATransactionOnTheConnectionThatTheyHold() throws Exception {
    withEmptyPool(
        customer ->
            () -> {
              assertThat(get("/order", customer)).isEqualTo(customer);
              return awaitState(tasks, Quote.class, customer, DONE);
            });
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void awaitingAResultInATransactionIsWarnedOf(CapturedOutput log) {
    long customer = newId();
    tasks.schedule(new Quote(customer), id(customer));
    TransactionTemplate named = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
    named.setName("Quotes.await");
    named.executeWithoutResult(
        status ->
            assertThatNoException()
                .isThrownBy(() -> tasks.awaitResult(Quote.class, customer, Long.class, Duration.ofMinutes(2))));
    assertThat(log).contains("awaitResult is called in the transaction Quotes.await");
  }

  @Test
  void aScopeWithoutATransactionSchedulesOnTheConnectionThatItHolds() throws Exception {
    TransactionTemplate supports =
        new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
    supports.setPropagationBehavior(TransactionDefinition.PROPAGATION_SUPPORTS);
    withEmptyPool(
        customer ->
            () -> {
              supports.executeWithoutResult(
                  status -> {
                    context.getBean(JdbcClient.class).sql("select 1").query().singleRow();
                    Invoicing.awaitEmptyPool();
                    tasks.schedule(new Quote(customer), id(customer));
                  });
              return awaitState(tasks, Quote.class, customer, DONE);
            });
  }

  @Test
  void aHandlerThatHangsBeyondItsAttemptGivesItsConnectionBack() {
    HikariPoolMXBean pool = context.getBean(HikariDataSource.class).getHikariPoolMXBean();
    long id = newId();
    tasks.schedule(new FetchRates(), id(id));
    try {
      await().until(billing.ratesArrive::hasQueuedThreads);
      tasks.cancel(FetchRates.class, id);
      await().until(() -> pool.getActiveConnections() == 0);
      assertThat(billing.ratesArrive.hasQueuedThreads()).isTrue();
    } finally {
      billing.ratesArrive.release(10);
    }
  }

  /** Each tenant has a database of its own, without a ledger. */
  public static class TenantDatabases
      extends AbstractDataSourceBasedMultiTenantConnectionProviderImpl<String> {
    private static final long serialVersionUID = 1L;

    @Override
    protected DataSource selectAnyDataSource() {
      return Servers.unpooled(Servers.url().replaceFirst("/\\w+($|\\?)", "/postgres$1"));
    }

    @Override
    protected DataSource selectDataSource(String tenant) {
      return selectAnyDataSource();
    }
  }

  @Test
  void theConnectionOfATenantsDatabaseIsNotUsedForTasks() {
    long customer = newId();
    try (ConfigurableApplicationContext other =
        Servers.application(Invoicing.class)
            .run(
                "--spring.config.name=invoicing",
                "--spring.main.web-application-type=none",
                "--escapement.dispatcher.enabled=false",
                "--spring.jpa.properties.hibernate.multi_tenant_connection_provider="
                    + TenantDatabases.class.getName())) {
      // As open-in-view does.
      EntityManagerFactory factory = other.getBean(EntityManagerFactory.class);
      try (EntityManager manager = factory.createEntityManager()) {
        TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(manager));
        assertThat(manager.createNativeQuery("select current_database()").getSingleResult())
            .isEqualTo("postgres");
        other.getBean(Tasks.class).schedule(new Quote(customer), id(customer));
      } finally {
        TransactionSynchronizationManager.unbindResource(factory);
      }
    }
    awaitState(tasks, Quote.class, customer, DONE);
  }

  /** Runs more callers than the pool has connections, each for a customer of its own. */
  private static void withEmptyPool(LongFunction<Callable<Object>> caller) throws Exception {
    Invoicing.poolIsEmpty = new CountDownLatch(CONNECTIONS);
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (Future<Object> one :
          threads.invokeAll(
              LongStream.generate(Servers::newId).limit(CONNECTIONS + 2).mapToObj(caller).toList())) {
        one.get();
      }
    }
  }

  private static long get(String path, long customer) {
    String port = context.getEnvironment().getProperty("local.server.port");
    return Long.parseLong(
        RestClient.create("http://127.0.0.1:" + port)
            .get()
            .uri(path + "?customer=" + customer)
            .headers(headers -> headers.setBasicAuth("anna", "secret"))
            .retrieve()
            .body(String.class));
  }

  @Test
  void aHandlerSeesAndWritesOnlyTheRowsOfItsTenant() {
    long customer = newId();
    for (String tenant : List.of("acme", "globex", "acme")) {
      long id = newId();
      tasks.schedule(new Bill(customer), id(id).tenant(tenant));
      awaitState(tasks, Bill.class, id, DONE);
    }
    assertThat(column("select tenant from invoicing.invoice where customer = ?", customer))
        .containsExactlyInAnyOrder("acme", "acme", "globex");
    assertThat(notes(customer))
        .containsExactlyInAnyOrder(
            "acme: acme saw 0 invoices and 0 notes",
            "globex: globex saw 0 invoices and 0 notes",
            "acme: acme saw 1 invoices and 1 notes");
    // The control: outside of the interceptors, the service refuses.
    assertThatThrownBy(() -> context.getBean(Accounting.class).bill(customer))
        .isInstanceOf(AuthenticationException.class);
  }

  @Test
  void aBatchThatMayMixTenantsIsSplitByTheInterceptors() {
    long acme = newId();
    long globex = newId();
    List<Long> ids = LongStream.generate(Servers::newId).limit(40).boxed().toList();
    context
        .getBean(TransactionTemplate.class)
        .executeWithoutResult(
            status -> {
              for (int i = 0; i < ids.size(); i += 2) {
                tasks.schedule(new BillMany(acme), id(ids.get(i)).tenant("acme"));
                tasks.schedule(new BillMany(globex), id(ids.get(i + 1)).tenant("globex"));
              }
            });
    ids.forEach(id -> awaitState(tasks, BillMany.class, id, DONE));
    assertThat(notes(acme)).hasSize(20).allMatch(note -> note.startsWith("acme: acme "));
    assertThat(notes(globex)).hasSize(20).allMatch(note -> note.startsWith("globex: globex "));
  }

  @Test
  void aCallThatAHandlerSchedulesHasItsTenantAndASecurityContext() {
    long customer = newId();
    tasks.schedule(new CloseMonth(customer), id(customer).tenant("acme"));
    await().until(() -> billing.seen.get(customer), "acme"::equals);
    assertThatThrownBy(() -> tasks.schedule(new Charge(customer), id(customer).tenant("globex")))
        .hasMessageEndingWith("make the tenant part of the id");
  }

  @Test
  void aTransactionWhoseTenantCannotBeSetLeavesItsThreadUsable() {
    TransactionTemplate transaction = context.getBean(TransactionTemplate.class);
    Tenants.TENANT.set("\0");
    try {
      assertThatThrownBy(() -> transaction.execute(status -> tasks.find(Quote.class, 0)))
          .isInstanceOf(TaskException.class);
    } finally {
      Tenants.TENANT.remove();
    }
    assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
  }

  @Test
  void aGenericRecordArrivesWithItsTypeAndItsTimeInItsZone() {
    long customer = newId();
    ZonedDateTime february = ZonedDateTime.parse("2027-02-01T00:30+01:00[Europe/Berlin]");
    Envelope<Card> task = new Envelope<>(customer, new Card("4242", february));
    tasks.schedule(task, id(customer));
    awaitState(tasks, Envelope.class, customer, DONE);
    assertThat(billing.seen).containsEntry(customer, february);
    assertThat(tasks.find(Envelope.class, customer).orElseThrow().task()).isEqualTo(task);
  }

  @Test
  void aPayloadThatItsHandlerCouldNotReadIsRefusedAtOnce() {
    long id = newId();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> tasks.schedule(new Pay(new Transfer("DE02")), id(id)))
        .withMessageContainingAll("would fail when it is due", "Payment");
    assertThat(tasks.find(Pay.class, id)).isEmpty();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> tasks.schedule(new Envelope<>(id, new Transfer("DE02"))))
        .withMessageContainingAll("Transfer", "arrives as", "Card");
  }

  @Test
  void tasksThatAnEarlierVersionSchedulesUnderFormerNamesRun() {
    long reminded = newId();
    long charged = newId();
    // As that version does when it starts. The queue is one that this instance does not serve yet.
    JdbcClient earlier = context.getBean(JdbcClient.class);
    earlier
        .sql(
            """
            select escapement.declare_kind('/invoicing', 'invoicing.dun', 'dunning'),
              escapement.declare_kind('/invoicing', 'invoicing.debit', 'invoicing', 'cards')""")
        .query()
        .singleRow();
    String enqueue =
        "select escapement.enqueue('/invoicing', :kind || '/' || :id, :kind,"
            + " json_build_object('customer', :id)::text, 'acme')";
    earlier.sql(enqueue).param("kind", "invoicing.dun").param("id", reminded).query().singleRow();
    earlier.sql(enqueue).param("kind", "invoicing.debit").param("id", charged).query().singleRow();

    await().until(() -> billing.seen.keySet().containsAll(List.of(reminded, charged)));
    assertThat(billing.seen).containsEntry(reminded, new Remind(reminded));
    await().until(() -> Servers.health(context), health -> health.startsWith("UP"));
  }

  private static List<String> notes(long customer) {
    return column("select tenant || ': ' || text from invoicing.note where customer = ?", customer);
  }

  private static List<String> column(String query, long customer) {
    return admin.sql(query).param(customer).query(String.class).list();
  }
}
