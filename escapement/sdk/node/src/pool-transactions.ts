import pg from "pg";
import type { Attempt, Transactions, Work } from "./attempt.js";
import { sqlstate } from "./failure.js";
import { Loan } from "./loan.js";

const READ_ONLY = "25006";

export function literal(value: string | null | undefined): string {
  return value === null || value === undefined ? "null" : pg.escapeLiteral(value);
}

/** Transactions on a pool of pg, with one message before the handler and one after it. */
export class PoolTransactions implements Transactions {
  private readonly roles = new WeakMap<pg.PoolClient, string>();

  constructor(private readonly pool: pg.Pool) {}

  async complete(attempt: Attempt, work: Work): Promise<void> {
    const client = await this.pool.connect();
    const loan = new Loan(client, (error) => {
      if (attempt.aborted) return;
      attempt.log.warn(`a query of ${attempt.name} is refused: ${error.message}`, error);
    });
    let released = false;
    const release = (close: boolean) => {
      if (!released) client.release(close);
      released = true;
      loan.end();
    };
    attempt.rollBack = () => release(true);
    try {
      const role = await this.begin(client, attempt);
      const result = await loan.during(() => work(loan.client));
      attempt.stage = "finish";
      // If the handler has ended its transaction, the name is no token any more.
      await client.query(
        `set local role ${role};` +
          ` select escapement.worker_finish(current_setting('application_name'), ${literal(result)}); commit`,
      );
    } catch (error) {
      const mode = released ? undefined : await rollBack(client);
      attempt.blameless = sqlstate(error) === READ_ONLY && mode !== "off";
      release(attempt.blameless || mode === undefined);
      throw error;
    } finally {
      release(false);
    }
  }

  /** Returns the session's own role. A handler may set one that can't use the ledger. */
  private async begin(client: pg.PoolClient, { row }: Attempt): Promise<string> {
    const known = this.roles.get(client);
    // With this name, another worker ends the session if the attempt ends without it.
    const all = await client.query(
      `begin isolation level read committed; set local application_name = ${literal(row.token)};` +
        ` set local idle_in_transaction_session_timeout = '${row.timeout_seconds}s'` +
        (known ? "" : "; show role"),
    );
    const role = known ?? literal(shown(all));
    this.roles.set(client, role);
    return role;
  }
}

/** Returns the session's transaction_read_only. One message keeps a pooler on that session. */
function rollBack(client: pg.PoolClient): Promise<string | undefined> {
  return client.query("rollback; show transaction_read_only").then(shown, () => undefined);
}

/** The answer to the last statement of a message, which is a "show". */
function shown(all: unknown): string | undefined {
  return Object.values((all as pg.QueryResult<Record<string, string>>[]).at(-1)?.rows[0] ?? {})[0];
}
