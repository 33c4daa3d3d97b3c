package io.escapement.ledger;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Marks a test that CI has no time for. CONTRIBUTING.md lists them. */
@Retention(RetentionPolicy.RUNTIME)
@EnabledIfSystemProperty(named = "chaos", matches = "true", disabledReason = "runs with -Pchaos")
public @interface OnlyWithChaos {}
