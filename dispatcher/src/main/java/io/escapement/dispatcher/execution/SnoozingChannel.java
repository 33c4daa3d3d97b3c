package io.escapement.dispatcher.execution;

import io.escapement.api.Channel;
import io.escapement.api.Snooze;

/**
 * A channel whose {@link Snooze} says that nothing was sent. Other channels may throw any exception
 * after they have sent.
 */
public interface SnoozingChannel extends Channel {}
