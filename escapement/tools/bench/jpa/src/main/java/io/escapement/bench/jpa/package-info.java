/** The same JPA code, run by Escapement or by db-scheduler; the Spring profile chooses. */
@NullMarked
package io.escapement.bench.jpa;

import org.jspecify.annotations.NullMarked;
