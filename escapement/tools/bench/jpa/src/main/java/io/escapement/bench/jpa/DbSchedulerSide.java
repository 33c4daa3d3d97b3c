package io.escapement.bench.jpa;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.serializer.Serializer;
import com.github.kagkarlsson.scheduler.task.helper.OneTimeTask;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import javax.sql.DataSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.ApplicationRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;
import tools.jackson.databind.json.JsonMapper;

/** The same settings as for db-scheduler without JPA. */
@Configuration(proxyBeanMethods = false)
@Profile("db-scheduler-jpa")
class DbSchedulerSide {

  @Bean(destroyMethod = "stop")
  Scheduler scheduler(
      DataSource pool,
      EffectService service,
      JsonMapper json,
      @Value("${BENCH_PEER_THREADS}") int threads) {
    OneTimeTask<AddEffect> job =
        Tasks.oneTime("bench", AddEffect.class)
            .execute((instance, context) -> service.add(instance.getData()));
    return Scheduler.create(pool, job)
        .serializer(new JsonData(json))
        .threads(threads)
        .pollUsingLockAndFetch(1, 4)
        .build();
  }

  @Bean
  ApplicationRunner startScheduler(Scheduler scheduler) {
    return arguments -> scheduler.start();
  }

  /** The application's Jackson, which Escapement uses too. */
  private record JsonData(JsonMapper json) implements Serializer {
    @Override
    public byte[] serialize(Object data) {
      return json.writeValueAsBytes(data);
    }

    @Override
    public <T> T deserialize(Class<T> type, byte[] data) {
      return json.readValue(data, type);
    }
  }
}
