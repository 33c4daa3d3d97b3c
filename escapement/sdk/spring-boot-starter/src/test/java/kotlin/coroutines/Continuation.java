package kotlin.coroutines;

/** Stands in for the last parameter that Kotlin's compiler adds to a suspend function. */
public interface Continuation {}
