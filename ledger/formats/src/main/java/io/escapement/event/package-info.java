/** The JSON format of CloudEvents. Ingest, dispatchers, the client and submit read events here. */
@NullMarked
package io.escapement.event;

import org.jspecify.annotations.NullMarked;
