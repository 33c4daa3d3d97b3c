import pg from "pg";
import type { Attempt, Transactions, Work } from "./attempt.js";
import { sqlstate } from "./failure.js";
import { Loan } from "./loan.js";

const READ_ONLY = "25006";

export function literal(value: string | null | undefined): string {
  return value === null || value === undefined ? "null" : pg.escapeLiteral(value);
}

interface Session {
  /** A handler may set one that can't use the ledger. */
  role: string;
  /** The limit on idle transactions that the session keeps. */
  idle?: string;
}

/** Transactions on a pool of pg, with one message before the handler and one after it. */
export class PoolTransactions implements Transactions {
  private readonly sessions = new WeakMap<pg.PoolClient, Session>();

  /** Only the sessions of a pool that `isOwn` may keep settings. */
  constructor(
    private readonly pool: pg.Pool,
    private readonly isOwn = false,
  ) {}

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
      const { token, timeout_seconds } = attempt.row;
      const idle = `idle_in_transaction_session_timeout = '${timeout_seconds}s'`;
      const session = this.sessions.get(client) ?? (await this.prepare(client, idle));
      // With this name, another worker ends the session if the attempt ends without it.
      await client.query(
        `begin isolation level read committed; set local application_name = ${literal(token)}` +
          (idle === session.idle ? "" : `; set local ${idle}`),
      );
      const result = await loan.during(() => work(loan.client));
      attempt.stage = "finish";
      // If the handler has ended its transaction, the name is no token any more.
      await client.query(
        `set local role ${session.role};` +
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

  /** A session keeps its first limit, which saves most tasks a statement, unless a pooler has it. */
  private async prepare(client: pg.PoolClient, idle: string): Promise<Session> {
    const { rows } = await client.query<{ role: string; pid: string }>(
      "select current_setting('role') as role, pg_backend_pid()::text as pid",
    );
    const session: Session = { role: literal(rows[0]!.role) };
    if (this.isOwn && rows[0]!.pid === String(Reflect.get(client, "processID"))) {
      await client.query(`set ${idle}`);
      session.idle = idle;
    }
    this.sessions.set(client, session);
    return session;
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
