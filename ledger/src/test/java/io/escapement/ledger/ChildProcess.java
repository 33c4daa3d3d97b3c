package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.JavaProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A JVM of its own that does jobs, and can be suspended and killed.
 *
 * <p>Cost: about half a second to start. Thread rule: one thread. Failure: a job that throws there
 * throws here, with its trace.
 */
final class ChildProcess implements AutoCloseable {

  private static final AtomicInteger NEXT = new AtomicInteger();

  private static final ChildJvms JVMS = new ChildJvms(ChildMain.class);

  private final String name;
  private final JavaProcess jvm;

  private ChildProcess(String name) {
    this.name = name;
    this.jvm = JVMS.start(child -> child.name(name).heap("64m"), name);
  }

  /** Starts one; it is ready once it has answered. */
  static ChildProcess start() {
    return new ChildProcess("child-" + NEXT.incrementAndGet());
  }

  /** What the server shows as its sessions' application. */
  String name() {
    return name;
  }

  void awaitReady() {
    assertThat(next(ChildMain.Word.READY)).isEqualTo(name);
  }

  /** Does a job and answers with what it says. */
  String call(TestLedger db, ChildJob job) {
    begin(db, job);
    return answer();
  }

  /** Sends a job; {@link #answer} or {@link #awaitPause} comes next. */
  void begin(TestLedger db, ChildJob job) {
    try {
      jvm.send(new ChildRequest(db.config().url(), job).encode());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** What the job that was begun says in the end. */
  String answer() {
    return next(ChildMain.Word.ANSWER);
  }

  /** What the job that was begun fails with in the end. */
  String failure() {
    return next(ChildMain.Word.FAILED);
  }

  /** Waits until the job has been answered or one of its statements waits for a lock. */
  void awaitAnswerOrLock(TestLedger db) {
    awaitTrue(
        () -> jvm.hasLine(ChildProcess::isMessage) || sessions(db, "wait_event_type = 'Lock'") > 0);
  }

  /** Waits until one of the job's statements waits for a lock. */
  void awaitLock(TestLedger db) {
    awaitTrue(() -> sessions(db, "wait_event_type = 'Lock'") > 0);
  }

  /** Waits until the job stands still at a point. */
  void awaitPause(String point) {
    assertThat(next(ChildMain.Word.PAUSED)).isEqualTo(point);
  }

  /** Lets a job that stands still go on. */
  void goOn() {
    jvm.send("go");
  }

  /** Does a job that ends the process, and waits until the server has noticed. */
  void leave(TestLedger db, ChildJob job) {
    begin(db, job);
    awaitHalt(db);
  }

  /** Waits until the job has ended the process, and the server has noticed. */
  void awaitHalt(TestLedger db) {
    awaitTrue(() -> !jvm.isAlive() || jvm.hasLine(ChildProcess::isMessage));
    if (jvm.hasLine(ChildProcess::isMessage)) {
      throw new AssertionError(name + " does not leave but says " + next());
    }
    assertThat(jvm.awaitExit()).isEqualTo(ChildSession.HALTED);
    awaitNoSession(db);
  }

  /** Waits until the server has no session of it. */
  void awaitNoSession(TestLedger db) {
    awaitTrue(() -> sessions(db, "true") == 0);
  }

  /**
   * Waits until none of its sessions is in a transaction that stands still. One that has failed
   * holds no locks, and has lost its timeouts with its other settings.
   */
  void awaitNoOpenTransaction(TestLedger db) {
    awaitTrue(() -> sessions(db, "state = 'idle in transaction'") == 0);
  }

  private long sessions(TestLedger db, String condition) {
    return db.number(
        "select count(*) from pg_stat_activity where application_name = '"
            + name
            + "' and "
            + condition);
  }

  private static void awaitTrue(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(2)).pollDelay(Duration.ZERO).until(condition);
  }

  void suspend() {
    jvm.suspend();
  }

  void resume() {
    jvm.resume();
  }

  private String next(ChildMain.Word expected) {
    String message = next();
    assertThat(message).startsWith(expected + " ");
    return message.substring(expected.name().length() + 1);
  }

  private String next() {
    String line = jvm.awaitLine(ChildProcess::isMessage);
    int space = line.indexOf(' ');
    byte[] text = Base64.getDecoder().decode(line.substring(space + 1));
    return line.substring(0, space + 1) + new String(text, StandardCharsets.UTF_8);
  }

  /** The JVM's own warnings come the same way. */
  private static boolean isMessage(String line) {
    return Arrays.stream(ChildMain.Word.values()).anyMatch(word -> line.startsWith(word + " "));
  }

  /** Ends it whatever it is doing, stopped or not. */
  @Override
  public void close() {
    jvm.close();
  }
}
