/** Internal. Channels that call HTTP endpoints, each described by a file. */
@NullMarked
package io.escapement.dispatcher.http;

import org.jspecify.annotations.NullMarked;
