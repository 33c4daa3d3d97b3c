package io.escapement.console;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.springframework.security.crypto.bcrypt.BCrypt;

/** All hashes were written by Apache's htpasswd. Their password is "secret" unless stated. */
class PasswordFileTest {

  private static final String ANNA =
      "anna:$2y$05$fWiLZwZjK07w3fDkAZHSt.sptQx2i7.1BwiZ8kvN5ckC1GkBssmsO";
  private static final String COST_8 =
      "slow:$2y$08$Qogq12ugy8Mwuyo06NrHQOQjc32PNPyJO5I4PUO5m4CNxlVkOTtBK";

  /** The password is "a:b". */
  private static final String COLON_HASH =
      "$2y$05$W9o7FkbKJDdUlC9epaWkEueVro7PS843unHq/x6lHrv3q8ldMMNgy";

  private final Logger logger = (Logger) LoggerFactory.getLogger(PasswordFile.class);
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final AtomicLong rounds = new AtomicLong();
  private volatile CompletableFuture<String> hashesMayEnd = CompletableFuture.completedFuture("");
  private Path file;
  private PasswordFile passwords;

  @BeforeEach
  void createFile(@TempDir Path scratch) throws IOException {
    file = Files.createFile(scratch.resolve("people"));
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    log.start();
    logger.addAppender(log);
  }

  @AfterEach
  void stopListening() {
    logger.detachAppender(log);
  }

  @Test
  void entriesOfHtpasswdLogIn() throws Exception {
    open(
        ANNA,
        ANNA.replace("anna:$2y", "a:$2a"),
        ANNA.replace("anna:$2y", "b:$2b") + " ",
        "zoë:$2y$05$doOyEoC1Qg7i5laNgDGgk./dmy6uQ03l3bQnxgVabT7WgoHzKg.8W",
        "colon:" + COLON_HASH);
    assertThat(log.list).isEmpty();
    for (String wrong : List.of(ANNA, "anna:", "anna", "", "anna:secret\0secret", "zoë:secret")) {
      assertThat(login(wrong)).as(wrong).isEmpty();
    }
    for (String right :
        List.of("anna:secret", "a:secret", "b:secret", "zoë:sécret€", "colon:a:b")) {
      assertThat(login(right)).contains(right.substring(0, right.indexOf(':')));
    }
  }

  @Test
  void only72BytesCountEvenIfTheyEndInsideACharacter() throws Exception {
    open("long:$2y$05$ZfqfHoML87pqxyNdQ53Xp.Y7hg5fT6COH7lE4Ko8JhdQ9ZPwt8HDe");
    String start = "long:" + "x".repeat(71);
    assertThat(login(start + "étail")).isPresent();
    assertThat(login(start + "è")).isPresent();
    assertThat(login(start + "e")).isEmpty();
    assertThat(login(start)).isEmpty();
  }

  @Test
  void plainPasswordsWorkWithOneWarning() throws Exception {
    open("bob:$5$ bill ", ANNA, "eve:e");
    assertThat(login("bob:$5$ bill ")).contains("bob");
    assertThat(login("eve:e")).contains("eve");
    assertThat(log.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .containsExactly(
            "console.passwords: %s has plain passwords for bob, eve; replace each with: htpasswd -B %s NAME"
                .formatted(file, file));
    assertThat(login("bob:$5$ bill")).isEmpty();
  }

  @Test
  void theFileIsReadAsEditorsSaveIt() throws Exception {
    open();
    Files.writeString(file, "\uFEFF" + ANNA + "\r\n \r\n#bob:b\r\n\uFEFFzoë:sécret\r\n", UTF_16LE);
    assertThat(login("anna:secret")).isPresent();
    assertThat(login("zoë:sécret")).isPresent();
    assertThat(login("#bob:b")).isEmpty();
  }

  @Test
  void otherHashesStopTheStartAndNeverLogIn() throws Exception {
    for (String hash :
        List.of(
            "$apr1$YB.IXI3c$OmNQdFpuRxsjCZEn9M64V1",
            "{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=",
            "$5$SNEhjUnZYWQH.lUV$pSwkihq7R6f/TJdDDvcuqPUFhMTOV3dqi2ur9sKVfP6",
            "$6$PhsQ6xSgNlE2hMpX$optu98GxkXKOFbb93XvDrNI1L9FXP5C9xDSSDq9SgvwU0wW47a3KuWS47l7fyPquItannNmaknmXCXeoKhZFb.",
            COLON_HASH.substring(0, 59),
            COLON_HASH.replace("$05$", "$31$"),
            COLON_HASH.replace("$2y$", "$2x$"))) {
      open(ANNA);
      assertThatThrownBy(() -> open(ANNA, "bob:" + hash))
          .hasMessageStartingWith("console.passwords: " + file + ":2: the password of bob ")
          .hasMessageEndingWith("htpasswd -B " + file + " bob")
          .hasMessageNotContaining(hash);
      // The console that was already running now has that line too.
      log.list.clear();
      assertThat(login("bob:" + hash)).isEmpty();
      assertThat(login("anna:secret")).isPresent();
      assertThat(log.list)
          .filteredOn(event -> event.getFormattedMessage().contains("the password of bob"))
          .hasSize(1);
    }
  }

  @Test
  void aLoginIsRememberedUntilItsLineChanges() throws Exception {
    open(ANNA);
    assertThat(roundsOf("anna:secret")).isEqualTo(32);
    assertThat(login("anna:guess")).isEmpty();
    assertThat(login("bob:secret")).isEmpty();
    assertThat(roundsOf("anna:secret")).isZero();
    Files.writeString(file, "anna:" + COLON_HASH);
    assertThat(login("anna:secret")).isEmpty();
    assertThat(login("anna:a:b")).isPresent();
    Files.writeString(file, "#anna:" + COLON_HASH);
    assertThat(login("anna:a:b")).isEmpty();
  }

  @Test
  void everyFailureTakesTheSameWork() throws Exception {
    open(ANNA, COST_8, "bob:plain");
    for (String name : List.of("anna", "slow", "bob", "nobody")) {
      assertThat(roundsOf(name + ":guess")).as(name).isEqualTo(256);
    }
  }

  @Test
  void guessesTakeTurnsAndDoNotHoldUpPeopleWhoAreLoggedIn() throws Exception {
    open(ANNA);
    assertThat(login("anna:secret")).isPresent();
    rounds.set(0);
    hashesMayEnd = new CompletableFuture<>();
    FutureTask<Optional<String>> guess = new FutureTask<>(() -> login("anna:guess"));
    Thread.startVirtualThread(guess);
    await().until(() -> rounds.get() > 0);
    assertThatThrownBy(() -> login("anna:another"))
        .isInstanceOfSatisfying(HttpError.class, e -> assertThat(e.status()).isEqualTo(429));
    assertThat(login("anna:secret")).isPresent();
    hashesMayEnd.complete("");
    assertThat(guess.get()).isEmpty();
    assertThat(login("anna:another")).isEmpty();
  }

  private void open(String... lines) throws IOException {
    Files.write(file, List.of(lines));
    passwords =
        new PasswordFile(file, new BcryptVerifier(this::check, Duration.ZERO), Duration.ZERO);
  }

  private boolean check(byte[] password, String hash) {
    rounds.addAndGet(1L << Integer.parseInt(hash.substring(4, 6)));
    hashesMayEnd.join();
    return BCrypt.checkpw(password, hash);
  }

  private Optional<String> login(String credentials) throws IOException, HttpError {
    return passwords.authenticate(credentials.getBytes(UTF_8));
  }

  private long roundsOf(String credentials) throws IOException, HttpError {
    rounds.set(0);
    var _ = login(credentials);
    return rounds.get();
  }
}
