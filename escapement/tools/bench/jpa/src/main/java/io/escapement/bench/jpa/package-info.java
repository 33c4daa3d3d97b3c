/** Internal. The same JPA code on Escapement or db-scheduler; the Spring profile chooses. */
@NullMarked
package io.escapement.bench.jpa;

import org.jspecify.annotations.NullMarked;
