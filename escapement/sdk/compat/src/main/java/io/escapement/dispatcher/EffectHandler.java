package io.escapement.dispatcher;

/**
 * A handler whose effect is the bytes that it returns.
 *
 * @deprecated Use {@link io.escapement.api.EffectHandler}.
 */
@Deprecated
public non-sealed interface EffectHandler extends TaskHandler {
  HandlerResult handle(Task task) throws Exception;
}
