import type pg from "pg";
import type { Adapter, Queryable } from "./adapter.js";
import { interval } from "./arguments.js";
import { type Failure, sqlstate } from "./failure.js";
import type { Fetched } from "./fetched.js";
import type { Observer } from "./orm-transactions.js";
import { literal } from "./pool-transactions.js";
import { selectOne, sql } from "./sql.js";

const LOCKED = "55P03";

export interface Fetch {
  queue: string;
  kinds: string[];
  limit: number;
  /** How many of the tasks can start at once. */
  free: number;
  /** Admits the requests from this transaction on first. */
  xact?: bigint;
  stop: boolean;
}

/** A worker's own calls, on one connection. */
export class Ledger implements Observer {
  constructor(
    private readonly pool: pg.Pool,
    private readonly worker: string,
  ) {}

  async requireUsable(): Promise<void> {
    if ((await this.call("select where to_regnamespace('escapement') is null")).length > 0) {
      throw new Error("this database has no ledger; check its name, or run escapement migrate");
    }
    if ((await this.call("select where current_setting('transaction_read_only') = 'on'")).length) {
      throw new Error("this database is read-only; connect to the primary, not to a standby");
    }
  }

  /** Only in the same database can handlers complete tasks, and only the same login stops them. */
  async requireSameLogin(orm: Adapter<unknown>): Promise<void> {
    const ask = (db: Queryable) =>
      selectOne<{ login: string; isolation: string }>(
        db,
        sql`select session_user || ' in the database ' || current_database() as login,
          current_setting('transaction_isolation') as isolation`,
      );
    const { login } = await ask(this.pool);
    await orm.transact(async (_, db) => {
      const its = await ask(db);
      if (its.login !== login) {
        throw new Error(`the ORM is ${its.login}, and the worker ${login}; give both the same URL`);
      } else if (its.isolation !== "read committed") {
        throw new Error(`the adapter's transactions are ${its.isolation}; use read committed`);
      }
    });
  }

  /** `lastTry` says that a task is on its last try, which must not be fetched ahead. */
  async fetch({ queue, kinds, limit, free, xact, stop }: Fetch) {
    // A fetch that admits does not fetch ahead, which would delay the first task.
    const [name, most, last] =
      xact !== undefined
        ? ["internal_worker_tasks", Math.min(limit, free), xact]
        : limit > free
          ? ["internal_worker_prefetch", limit, free]
          : ["worker_fetch", limit, stop];
    // Without a task, there is still one row for the settings.
    const all = await this.call<Fetched & Record<"limit_wait" | "last_try", string | null>>(
      "select t.*, current_setting('escapement.limit_wait', true) as limit_wait," +
        " current_setting('escapement.last_try', true) as last_try" +
        ` from (select) one left join escapement.${name}(${literal(this.worker)}, ${literal(queue)},` +
        ` ${most}, ${texts(kinds)}, ${last}) t on true`,
    );
    const rows = all.filter((row) => row.token);
    const lastTry = all[0]?.last_try === "on" || rows.some((row) => row.tries_left === 0);
    return { rows, lastTry, limitWaitMs: Number(all[0]?.limit_wait) };
  }

  renew(tokens: string[]): Promise<{ state: string; lease_seconds: number }[]> {
    return this.call(
      `select state, lease_seconds from unnest(${texts(tokens)}) with ordinality t(token, n),` +
        " escapement.worker_heartbeat(token) order by n",
    );
  }

  /** Returns the task's state, or nothing while a transaction that cancels it keeps it locked. */
  async fail(token: string, { error, snoozeMs, permanent }: Failure): Promise<string | undefined> {
    try {
      const [row] = await this.call<{ state: string }>(
        `set local lock_timeout = '50ms'; select escapement.worker_fail(${literal(token)},` +
          ` ${literal(error)}, ${literal(interval("a snooze", snoozeMs))}, ${!permanent}) as state`,
      );
      return row?.state;
    } catch (thrown) {
      if (sqlstate(thrown) !== LOCKED) throw thrown;
      return undefined;
    }
  }

  /** The ledger pauses the schedules that no running worker has in its code. */
  async reportSchedules(queues: string[], source: string, kinds: string[], recurring: string[]) {
    await this.call(
      `select escapement.internal_report_worker_schedules(${literal(this.worker)},` +
        ` ${texts(queues)}, ${literal(source)}, ${texts(kinds)}, ${texts(recurring)})`,
    );
  }

  async interrupt(token: string): Promise<void> {
    await this.call(
      "select pg_cancel_backend(pid) from pg_stat_activity" +
        ` where application_name = ${literal(token)} and state = 'active'`,
    );
  }

  async disconnect(token: string): Promise<void> {
    await this.call(
      `select pg_terminate_backend(pid) from pg_stat_activity where application_name = ${literal(token)}`,
    );
  }

  async hasCommitted(xact: string): Promise<boolean> {
    const rows = await this.call(`select where pg_xact_status(${literal(xact)}) = 'committed'`);
    return rows.length > 0;
  }

  /** A whole transaction in one message, so that a frozen process holds no locks. */
  private async call<Row>(text: string): Promise<Row[]> {
    const all = await this.pool.query(`set transaction isolation level read committed; ${text}`);
    return (all as unknown as { rows: Row[] }[]).at(-1)?.rows ?? [];
  }
}

function texts(values: string[]): string {
  return `array[${values.map(literal).join()}]::text[]`;
}
