package io.escapement.ledger;

import io.escapement.ledger.ModelOwners.Application;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What an open transaction holds. Everything else in the {@link LedgerModel} must go on. */
final class ModelLocks {

  final Set<ModelTask> tasks = new HashSet<>();
  boolean open;

  /** The source and id of the request that it has cancelled. */
  @Nullable String request;

  @Nullable String schedule;
  @Nullable Application declarer;

  boolean hasDeclarationOf(Application application) {
    return declarer == application;
  }

  void release() {
    tasks.clear();
    open = false;
    request = null;
    schedule = null;
    declarer = null;
  }
}
