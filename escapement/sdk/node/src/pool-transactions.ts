import pg from "pg";
import type { Attempt, Transactions, Work } from "./attempt.js";
import { sqlstate } from "./failure.js";
import { Loan } from "./loan.js";

const READ_ONLY = "25006";
const FRESH_MS = 100; // an older transaction begins again, for its now() and to test its connection

export function literal(value: string | null | undefined): string {
  return value === null || value === undefined ? "null" : pg.escapeLiteral(value);
}

interface Session {
  /** A handler may set one that can't use the ledger. */
  role: string;
  /** Whether no pooler shares it. A pooler must get its session back between two tasks. */
  isDirect: boolean;
  /** When the last commit was sent. */
  sentAt: number;
}

/**
 * Transactions on a pool of pg, with one message before the handler and one after it. That one also
 * begins the next attempt, if one waits, which saves a round trip.
 */
export class PoolTransactions implements Transactions {
  private readonly sessions = new WeakMap<pg.PoolClient, Session>();

  constructor(
    private readonly pool: pg.Pool,
    private readonly reserveNext?: () => Attempt | undefined,
  ) {}

  async complete(attempt: Attempt, work: Work): Promise<void> {
    const begun = attempt.takeBegun();
    const client = begun ?? (await this.pool.connect());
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
      const session = this.sessions.get(client) ?? (await this.examine(client));
      if (!begun) {
        await client.query(begin(attempt));
      } else if (performance.now() > session.sentAt + FRESH_MS) {
        await client.query(`rollback; ${begin(attempt)}`);
      }
      const result = await loan.during(() => work(loan.client));
      attempt.stage = "finish";
      const next = (attempt.next = session.isDirect ? this.reserveNext?.() : undefined);
      session.sentAt = performance.now();
      // If the handler has ended its transaction, the name is no token any more.
      await client.query(
        `set local role ${session.role};` +
          ` select escapement.worker_finish(current_setting('application_name'), ${literal(result)});` +
          ` commit${next ? `; ${begin(next)}` : ""}`,
      );
      if (next && !released) [next.begun, released] = [client, true];
    } catch (error) {
      const mode = released ? undefined : await rollBack(client);
      attempt.blameless = sqlstate(error) === READ_ONLY && mode !== "off";
      release(attempt.blameless || mode === undefined);
      throw error;
    } finally {
      release(false);
    }
  }

  private async examine(client: pg.PoolClient): Promise<Session> {
    const { rows } = await client.query<{ role: string; pid: string }>(
      "select current_setting('role') as role, pg_backend_pid()::text as pid",
    );
    const { role, pid } = rows[0]!;
    const session = {
      role: literal(role),
      sentAt: 0,
      isDirect: pid === String(Reflect.get(client, "processID")),
    };
    this.sessions.set(client, session);
    return session;
  }
}

/** With the token as its name, another worker ends the session if the attempt ends without it. */
function begin({ row }: Attempt): string {
  return (
    `begin isolation level read committed; set local application_name = ${literal(row.token)};` +
    ` set local idle_in_transaction_session_timeout = '${row.timeout_seconds}s'`
  );
}

/** Returns the session's transaction_read_only. One message keeps a pooler on that session. */
function rollBack(client: pg.PoolClient): Promise<string | undefined> {
  return client.query("rollback; show transaction_read_only").then(shown, () => undefined);
}

/** The answer to the last statement of a message, which is a "show". */
function shown(all: unknown): string | undefined {
  return Object.values((all as pg.QueryResult<Record<string, string>>[]).at(-1)?.rows[0] ?? {})[0];
}
