package io.escapement.api;

/**
 * A handler whose effect is the bytes that it returns. Many tasks are completed in one transaction,
 * so this is the faster kind of handler.
 */
public non-sealed interface EffectHandler extends TaskHandler {
  HandlerResult handle(Task task) throws Exception;
}
