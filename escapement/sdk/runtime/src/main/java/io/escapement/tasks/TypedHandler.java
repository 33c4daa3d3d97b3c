package io.escapement.tasks;

/**
 * A task handler whose kind is declared in code. A dispatcher declares the kind when it starts, and
 * serves its queue. Implement it beside one of the interfaces of {@code io.escapement.api}.
 */
public interface TypedHandler {

  DeclaredKind<?> declaredKind();
}
