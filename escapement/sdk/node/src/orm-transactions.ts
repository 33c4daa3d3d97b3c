import type { Adapter, Queryable } from "./adapter.js";
import type { Attempt, Transactions, Work } from "./attempt.js";
import { handled, ignore } from "./loan.js";
import { selectOne, sql } from "./sql.js";

const MAX_BEGIN_MS = 10_000; // then the task is postponed, before the wait uses up its timeout
const ROLLBACK_MS = 1000; // then the session is ended; an open cursor keeps a rollback waiting

/** What needs another connection than the attempt's. */
export interface Observer {
  /** Cancels the statement that an attempt's transaction runs, if there is one. */
  interrupt(token: string): Promise<void>;
  /** Ends the session of an attempt's transaction, if that is still open. */
  disconnect(token: string): Promise<void>;
  hasCommitted(xact: string): Promise<boolean>;
}

/** Transactions of an ORM. Its connections can't be closed, and its commits can't be trusted. */
export class OrmTransactions implements Transactions {
  constructor(
    private readonly adapter: Adapter<unknown>,
    private readonly observer: Observer,
  ) {}

  async complete(attempt: Attempt, work: Work): Promise<void> {
    let handling: Promise<unknown> | undefined;
    const tracked: Work = (transaction) => (handling = work(transaction));
    try {
      const xact = await this.transact(attempt, tracked);
      // After a failed statement, PostgreSQL answers a commit by rolling back, without an error.
      if (!(await this.observer.hasCommitted(xact))) {
        throw new Error("the ORM's transaction has not committed; await each of its queries");
      }
    } catch (error) {
      // The ORM may have given up on its rollback.
      if (handling) await this.observer.disconnect(attempt.row.token).catch(ignore);
      throw error;
    } finally {
      await handling?.catch(ignore); // until then, it counts towards the concurrency
    }
  }

  /** Returns the id of the transaction, when the ORM has ended it. */
  private async transact(attempt: Attempt, work: Work): Promise<string> {
    const begun = Promise.withResolvers<void>();
    const aborted = Promise.withResolvers<never>();
    const stopped = handled(aborted.promise);
    let inside: Promise<string> | undefined;
    const transacting = handled(
      this.adapter.transact(async (transaction, db) => {
        begun.resolve();
        await begun.promise; // fails if nobody waits for this connection any more
        const racing = () => Promise.race([work(transaction), stopped]);
        await (inside = this.inTransaction(attempt, db, racing));
      }),
    );
    attempt.rollBack = async (reason) => {
      begun.reject(reason);
      aborted.reject(reason);
      if (!inside) return;
      const end = () => void this.observer.disconnect(attempt.row.token).catch(ignore);
      const timer = setTimeout(end, ROLLBACK_MS);
      await transacting.catch(ignore);
      clearTimeout(timer);
    };

    const ms = Math.min(MAX_BEGIN_MS, (attempt.row.timeout_seconds * 1000) / 3);
    const giveUp = () =>
      begun.reject(new Error("the ORM's pool has no free connection; lower the concurrency"));
    const timer = setTimeout(giveUp, ms);
    await Promise.race([begun.promise, transacting]).finally(() => clearTimeout(timer));
    // If the rollback fails too, some ORMs throw only that error.
    await transacting.finally(() => inside);
    if (!inside) throw new Error("the adapter's transact has returned without calling its work");
    return inside;
  }

  private async inTransaction(
    attempt: Attempt,
    db: Queryable,
    work: () => ReturnType<Work>,
  ): Promise<string> {
    const { token, timeout_seconds } = attempt.row;
    const { role, writable } = await selectOne<{ role: string; writable: boolean }>(
      db,
      sql`select current_setting('role') as role,
        current_setting('transaction_read_only') = 'off' as writable,
        set_config('application_name', ${token}, true) as name,
        set_config('idle_in_transaction_session_timeout', ${`${timeout_seconds}s`}, true) as idle`,
    );
    if (!writable) {
      // Otherwise the pool would keep it, and no connection would reach the new primary.
      await selectOne(db, sql`select pg_terminate_backend(pg_backend_pid())`).catch(ignore);
      throw new Error("the ORM's connection is read-only; connect to the primary");
    }
    try {
      const result = await work();
      attempt.stage = "finish";
      await selectOne(db, sql`select set_config('role', ${role}, true)`);
      // If the handler has ended its transaction, the name is no token any more.
      const { xact } = await selectOne<{ xact: string }>(
        db,
        sql`select pg_current_xact_id()::text as xact
          from escapement.worker_finish(current_setting('application_name'), ${result})`,
      );
      return xact;
    } catch (error) {
      // The rollback would wait for a running statement. With pg's query_timeout, it would never be
      // sent, and the connection's next transaction would commit these writes.
      await this.observer.interrupt(token).catch(ignore);
      throw error;
    }
  }
}
