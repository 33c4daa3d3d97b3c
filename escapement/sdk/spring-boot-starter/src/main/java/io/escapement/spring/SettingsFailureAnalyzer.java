package io.escapement.spring;

import io.escapement.config.ConfigException;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Shows a wrong setting without a stack trace. */
final class SettingsFailureAnalyzer extends AbstractFailureAnalyzer<ConfigException> {

  @Override
  protected @Nullable FailureAnalysis analyze(Throwable root, ConfigException cause) {
    return new FailureAnalysis(
        String.valueOf(cause.getMessage()),
        "Correct it as described. If it names a setting, the property has the prefix escapement.",
        cause);
  }
}
