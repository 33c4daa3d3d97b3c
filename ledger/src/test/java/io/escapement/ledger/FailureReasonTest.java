package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.EOFException;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;

/** {@link ManagedServerPostgresTest} has a real crash. */
class FailureReasonTest {

  @Test
  void aLostConnectionKeepsTheWordsOfTheServer() {
    assertThat(reason("terminating connection due to administrator command", "57P01", null))
        .startsWith("the connection was lost (terminating connection due to administrator");
    assertThat(reason("The connection attempt failed.", "08001", new EOFException()))
        .startsWith("the connection was lost");
  }

  @Test
  void aTimeoutAndARefusedCertificateAreNoLostConnection() {
    assertThat(reason("An I/O error occurred", "08006", new SocketTimeoutException()))
        .startsWith("the server did not answer in time");
    assertThat(reason("SSL error: expired", "08006", null)).isEqualTo("SSL error: expired");
  }

  @Test
  void aCauseWithoutAMessageIsPassedOver() {
    assertThat(reason("broken\ndetails", "XX000", new IllegalStateException())).isEqualTo("broken");
  }

  private static String reason(String message, String state, Exception cause) {
    return ConnectionFailures.reason(
        new IllegalStateException("a migration failed", new SQLException(message, state, cause)));
  }
}
