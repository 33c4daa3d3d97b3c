package io.escapement.spring;

import io.escapement.boot.PropertyNames;
import io.escapement.config.ConfigException;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Shows a wrong setting without a stack trace. */
final class SettingsFailureAnalyzer extends AbstractFailureAnalyzer<ConfigException> {

  @Override
  protected @Nullable FailureAnalysis analyze(Throwable root, ConfigException cause) {
    return new FailureAnalysis(
        PropertyNames.in(String.valueOf(cause.getMessage())),
        "Correct it as described. The defaults of escapement.ledger.* and escapement.kafka.* are"
            + " spring.datasource.* and spring.kafka.*.",
        cause);
  }
}
