package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.console.Browser;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A browser, the console, and the real handlers of the sample traffic. */
@Tag("long")
class ConsoleEndToEndTest {

  @Test
  void aTenantsFailedTaskIsFoundReadAndRetried(@TempDir Path scratch) throws Exception {
    try (Browser browser = Browser.start(false);
        PartProcess up =
            PartProcess.start(
                Distribution.full(scratch),
                "}",
                "up",
                "--json",
                "--sample",
                "--data-dir=data",
                "--up-postgres-port=0",
                "--up-kafka-port=0")) {
      String console = new ObjectMapper().readTree(up.said()).get("console").asText();
      await()
          .pollInterval(Duration.ofSeconds(1))
          .until(
              () ->
                  browser
                      .open(console + "/tasks?state=quarantined")
                      .text("main")
                      .contains("payment-"));
      String tenant = browser.text("td[data-label=Tenant]");

      browser.open(console).submit("nav a[href='/tasks']");
      browser.type("[name=tenant]", tenant).submit(".fields button");
      browser.submit(".tabs a[href*='state=quarantined']");
      assertThat(browser.text("tbody")).contains("IllegalStateException: could not capture");
      browser.submit("td.request a").click(".attempts summary");
      assertThat(browser.text(".attempts pre").lines())
          .contains("caused by java.net.ConnectException: Connection refused");

      browser.submit("[value=RETRY]").type("[name=reason]", "the issuer is back");
      browser.submit("main button");
      // The page refreshes itself.
      await().until(() -> browser.text(".task .state").equals("Done"));
      assertThat(browser.text(".history")).contains("Retried", "the issuer is back");
    }
  }
}
