/** Internal. The JSON format of CloudEvents, for ingest, dispatchers, the client and submit. */
@NullMarked
package io.escapement.event;

import org.jspecify.annotations.NullMarked;
