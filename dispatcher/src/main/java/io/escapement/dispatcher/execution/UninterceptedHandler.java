package io.escapement.dispatcher.execution;

import io.escapement.api.EffectHandler;

/** Repeats work that has first run outside of a task, and so without the interceptors. */
public interface UninterceptedHandler extends EffectHandler {}
