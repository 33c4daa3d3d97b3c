package io.escapement.ledger.application;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * What the keys of a kind mean. Null stands for the default.
 *
 * @param mode NONE, ORDERED or REPLACE
 */
public record KeyDeclaration(String mode, @Nullable String group, @Nullable Duration maxWait) {}
