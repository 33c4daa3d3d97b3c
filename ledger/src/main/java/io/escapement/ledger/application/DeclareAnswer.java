package io.escapement.ledger.application;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What became of a declaration.
 *
 * @param result CREATED, CHANGED, UNCHANGED or REFUSED
 * @param note why the kind differs from the declaration, if it does
 * @param queue of new tasks
 * @param queues all in which tasks of the kind may wait
 * @param limit the answer of {@code declare_dispatch_limit}
 * @param schedule the answer of {@code declare_schedule}
 */
public record DeclareAnswer(
    String result,
    @Nullable String note,
    String queue,
    List<String> queues,
    String limit,
    String schedule) {}
