/** Internal. SQL that the benchmarks use in their own databases. */
@NullMarked
package io.escapement.bench.sql;

import org.jspecify.annotations.NullMarked;
