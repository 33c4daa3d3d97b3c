package io.escapement.ledger.application;

/**
 * Implemented by the payload codec of a built-in kind whose name and settings differ between
 * applications. An annotation can't express that, and the builder of tasks is public API.
 */
public interface KindOverride {

  KindDeclaration override(KindDeclaration annotated);
}
