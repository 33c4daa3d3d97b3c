package io.escapement.relay;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/** Collects the pauses that relays announce after failures that name one topic. */
final class LoggedPauses extends AppenderBase<ILoggingEvent> implements AutoCloseable {

  private static final Logger RELAY = (Logger) LoggerFactory.getLogger(Relay.class);

  private final List<Long> millis = new CopyOnWriteArrayList<>();
  private final Pattern failure;

  LoggedPauses(String topic) {
    failure = Pattern.compile(Pattern.quote(topic) + ".*; next try in (\\d+) ms");
    setContext(RELAY.getLoggerContext());
    start();
    RELAY.addAppender(this);
  }

  List<Long> millis() {
    return List.copyOf(millis);
  }

  @Override
  protected void append(ILoggingEvent event) {
    Matcher matcher = failure.matcher(event.getFormattedMessage());
    if (matcher.find()) {
      millis.add(Long.parseLong(matcher.group(1)));
    }
  }

  @Override
  public void close() {
    RELAY.detachAppender(this);
  }
}
