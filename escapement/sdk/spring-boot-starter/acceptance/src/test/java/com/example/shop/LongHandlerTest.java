package com.example.shop;

import static com.example.Servers.awaitState;
import static com.example.Servers.feesOf;
import static com.example.Servers.scripted;
import static com.example.shop.Shop.CONTEXT;
import static com.example.shop.Shop.bookings;
import static com.example.shop.Shop.fees;
import static com.example.shop.Shop.tasks;
import static io.escapement.tasks.TaskOptions.id;
import static io.escapement.tasks.TaskStatus.State.DONE;
import static io.escapement.tasks.TaskStatus.State.QUARANTINED;
import static org.assertj.core.api.Assertions.assertThat;

import com.example.Servers.Script;
import com.example.shop.Shop.CloseBooking;
import com.example.shop.Shop.Hurry;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.springframework.jdbc.core.simple.JdbcClient;

/** A handler may use its kind's whole timeout. The dispatcher's own limit is 30 seconds. */
@Execution(ExecutionMode.CONCURRENT)
class LongHandlerTest {

  @Test
  void aHandlerMayIdleOrRunAStatementUntilTheTimeoutOfItsKind() {
    JdbcClient jdbc = CONTEXT.getBean(JdbcClient.class);
    Runnable statement = () -> jdbc.sql("select pg_sleep(33)").query().listOfRows();
    long idle = scripted(id -> around(id, attempt -> Thread.sleep(Duration.ofSeconds(33))));
    long busy = scripted(id -> around(id, attempt -> statement.run()));
    long control = scripted(id -> around(id, attempt -> statement.run()));
    tasks.schedule(new CloseBooking(idle), id(idle));
    tasks.schedule(new CloseBooking(busy), id(busy));
    tasks.schedule(new Hurry(control), id(control));

    for (long id : List.of(idle, busy)) {
      assertThat(awaitState(tasks, CloseBooking.class, id, DONE).attempts()).isEqualTo(1);
      assertThat(feesOf(id)).isEqualTo(2);
    }
    awaitState(tasks, Hurry.class, control, QUARANTINED);
    assertThat(feesOf(control)).isZero();
  }

  private static Script around(long id, Script slow) {
    return attempt -> {
      fees.charge(id);
      bookings.flush();
      slow.run(attempt);
      fees.charge(id);
    };
  }
}
