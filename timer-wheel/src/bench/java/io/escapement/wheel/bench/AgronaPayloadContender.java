package io.escapement.wheel.bench;

import java.util.concurrent.TimeUnit;
import org.agrona.collections.Long2LongHashMap;

/** Agrona's wheel with the payloads in Agrona's map: what it takes to do what the others do. */
final class AgronaPayloadContender extends AgronaContender {
  private final Long2LongHashMap payloads = new Long2LongHashMap(-1);

  AgronaPayloadContender(int indexes) {
    super(indexes);
  }

  @Override
  void schedule(int index, long deadlineNanos) {
    super.schedule(index, deadlineNanos);
    payloads.put(handles[index], index);
  }

  @Override
  void cancel(int index) {
    super.cancel(index);
    payloads.remove(handles[index]);
  }

  @Override
  boolean fired(TimeUnit unit, long now, long timerId) {
    checksum += payloads.remove(timerId);
    return true;
  }
}
