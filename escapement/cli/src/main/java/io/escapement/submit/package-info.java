/** Internal. Sends a file of requests and collects their receipts. */
@NullMarked
package io.escapement.submit;

import org.jspecify.annotations.NullMarked;
