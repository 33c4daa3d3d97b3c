/** The client for programs that send requests: {@link io.escapement.client.EscapementClient}. */
@NullMarked
package io.escapement.client;

import org.jspecify.annotations.NullMarked;
