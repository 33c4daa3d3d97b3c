/**
 * Internal. The schema, migrations and database connections. {@code LedgerConfig}, {@code
 * LedgerUnavailableException}, {@code ProcessReport} and {@code TopicNames} are public.
 */
@NullMarked
package io.escapement.ledger;

import org.jspecify.annotations.NullMarked;
