package io.escapement.dispatcher;

import java.sql.Connection;

/**
 * A handler that writes in the completing transaction, as the role {@code escapement_dispatcher}.
 *
 * @deprecated Use {@link io.escapement.api.TransactionalHandler}.
 */
@Deprecated
public non-sealed interface TransactionalHandler extends TaskHandler {
  HandlerResult handle(Task task, Connection connection) throws Exception;
}
