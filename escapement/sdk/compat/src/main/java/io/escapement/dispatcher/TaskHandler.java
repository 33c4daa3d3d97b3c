package io.escapement.dispatcher;

/**
 * Does the work of one kind.
 *
 * @deprecated Use {@link io.escapement.api.TaskHandler}.
 */
@Deprecated
public sealed interface TaskHandler permits EffectHandler, TransactionalHandler {
  String kind();
}
