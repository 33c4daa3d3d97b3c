package io.escapement.spring;

import io.escapement.tasks.Cancellation;
import io.escapement.tasks.Publisher;
import io.escapement.tasks.TaskOptions;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.ProducerRecord;

/** A {@link Publisher} in the caller's Spring transaction. */
record SpringPublisher<K, V>(
    ApplicationTasks application, Supplier<ApplicationSerializers<K, V>> serializers, String kind)
    implements Publisher<K, V> {
  @Override
  public boolean publish(ProducerRecord<K, V> record, TaskOptions options) {
    return call(publisher -> publisher.publish(record, options));
  }

  @Override
  public Cancellation cancel(Object id) {
    return call(publisher -> publisher.cancel(id));
  }

  @Override
  public Publisher<K, V> channel(String name) {
    return new SpringPublisher<>(application, serializers, name);
  }

  private <R> R call(Function<Publisher<K, V>, R> call) {
    ApplicationSerializers<K, V> own = serializers.get();
    return new JoinedCalls(application)
        .run(
            on ->
                call.apply(
                    application.jdbc().publisher(on, own.keys(), own.values()).channel(kind)));
  }
}
