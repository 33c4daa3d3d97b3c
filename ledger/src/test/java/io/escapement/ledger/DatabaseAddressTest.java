package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class DatabaseAddressTest {

  @Test
  void anAddressIsTakenApart() {
    assertThat(of("jdbc:postgresql://db.example:6432/ledger?sslmode=require&x=a%20b"))
        .isEqualTo(new DatabaseAddress("db.example", 6432, "ledger"));
    assertThat(of("jdbc:postgresql://[::1]:5433/ledger"))
        .isEqualTo(new DatabaseAddress("[::1]", 5433, "ledger"));
    assertThat(of("jdbc:postgresql://[::1]/ledger"))
        .isEqualTo(new DatabaseAddress("[::1]", 5432, "ledger"));
  }

  @Test
  void whatIsNotGivenIsWhatTheDriverWouldTake() {
    assertThat(of("jdbc:postgresql:ledger"))
        .isEqualTo(new DatabaseAddress("localhost", 5432, "ledger"));
    assertThat(of("jdbc:postgresql://first/")).isEqualTo(new DatabaseAddress("first", 5432, "me"));
  }

  @Test
  void itShowsNoPasswordAndDoesNotChooseAmongHosts() {
    assertThat(of("jdbc:postgresql://a/ledger?password=hidden")).hasToString("a:5432");
    assertThatThrownBy(() -> of("jdbc:postgresql://a,b/ledger?password=hidden"))
        .hasMessage("jdbc:postgresql://a,b/ledger has several hosts");
  }

  private static DatabaseAddress of(String url) {
    return DatabaseAddress.of(LedgerConfig.of(url, "me", ""));
  }
}
