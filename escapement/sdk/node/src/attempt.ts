import { inspect } from "node:util";
import pg from "pg";
import { type Handler, PermanentError, Snooze, type Task } from "./task.js";

/** A row of worker_fetch(). */
export interface Fetched {
  token: string;
  kind: string;
  source: string;
  event_id: string;
  tenant: string;
  subject: string | null;
  data: Buffer | null;
  attempt: number;
  tries_left: number;
  due_at: Date;
  idempotency_key: string;
  traceparent: string | null;
  baggage: string | null;
  lease_seconds: number;
  timeout_seconds: number;
}

/** The arguments of worker_fail(). */
export interface Failure {
  error?: string;
  snoozeMs?: number;
  permanent?: boolean;
}

export const RELEASE: Failure = { snoozeMs: 0 };

const POSTPONE_MS = 1000;
const [NO_TOKEN, TOO_LARGE, GAVE_WAY, READ_ONLY] = ["22023", "54000", "ES004", "25006"];
const ENDS_TRANSACTION = /^\s*(commit|end|abort|rollback(?!(\s+(work|transaction))?\s+to\b))\b/i;
const KEEP_TRANSACTION = "a handler must not end its transaction; remove its commit or rollback";

export function literal(value: string | null | undefined): string {
  return value === null || value === undefined ? "null" : pg.escapeLiteral(value);
}

/** A leased task. Times are those of performance.now(). */
export class Attempt {
  readonly arrivedAt = performance.now();
  leaseUntil = 0;
  renewAt = 0;
  reportAt = 0;
  failure?: Failure;
  private readonly controller = new AbortController();
  private client?: pg.PoolClient;

  constructor(
    readonly row: Fetched,
    readonly fetchedAt: number,
  ) {
    this.renewed(fetchedAt, row.lease_seconds);
  }

  get name(): string {
    return `attempt ${this.row.attempt} of ${this.row.source} ${this.row.event_id}`;
  }

  get aborted(): boolean {
    return this.controller.signal.aborted;
  }

  renewed(askedAt: number, leaseSeconds: number): void {
    // The estimate is early by the call's duration, and the ledger never shortens a live lease.
    this.leaseUntil = Math.max(this.leaseUntil, askedAt + leaseSeconds * 1000);
    this.renewAt = askedAt + Math.max((leaseSeconds * 1000) / 3, 20);
  }

  /** Asks the handler to return, and rolls its writes back by closing the connection. */
  abort(reason: string): void {
    this.controller.abort(new Error(reason));
    this.disconnect(true);
  }

  /** Runs the handler in the transaction that completes the task. No failure means done. */
  async run(handler: Handler<never, unknown>, pool: pg.Pool): Promise<Failure | undefined> {
    const token = literal(this.row.token);
    let stage = "begin";
    try {
      const client = (this.client = await pool.connect());
      if (this.aborted || performance.now() >= this.leaseUntil) {
        return RELEASE;
      }
      // With this name, another worker ends the session if the attempt ends without it.
      await client.query(
        `begin isolation level read committed; set local application_name = ${token};` +
          ` set local idle_in_transaction_session_timeout = '${this.row.timeout_seconds}s'`,
      );
      stage = "handler";
      const lent = this.lend(client, () => stage === "handler");
      const result = toJson(await handler(this.task(), lent));
      stage = "finish";
      this.controller.signal.throwIfAborted();
      // If the handler has ended its transaction, the name is no token any more.
      await client.query(
        `select escapement.worker_finish(current_setting('application_name'), ${literal(result)}); commit`,
      );
      return undefined;
    } catch (error) {
      const failure = failureOf(error, stage);
      stage = "rollback";
      const mode = await this.rollBack();
      if (codeOf(error) === READ_ONLY && mode !== "off") {
        this.disconnect(true);
        return { error: failure.error, snoozeMs: POSTPONE_MS };
      }
      return failure;
    } finally {
      this.disconnect(false);
    }
  }

  /** Returns the session's transaction_read_only. One message keeps a pooler on that session. */
  private async rollBack(): Promise<string | undefined> {
    const both = await this.client
      ?.query("rollback; show transaction_read_only")
      .catch(() => this.disconnect(true));
    type Shown = pg.QueryResult<{ transaction_read_only: string }>;
    return (both as Shown[] | undefined)?.[1]?.rows[0]?.transaction_read_only;
  }

  private disconnect(close: boolean): void {
    this.client?.release(close);
    this.client = undefined;
  }

  /** A query after the handler's end would run in another task's transaction, or in none. */
  private lend(client: pg.PoolClient, isLent: () => boolean): pg.ClientBase {
    const send = client.query.bind(client) as (...all: unknown[]) => unknown;
    const query = (first: string | { text?: string }, ...others: unknown[]) => {
      if (!isLent() || !this.client) {
        return Promise.reject(new Error("the attempt has ended; await each of its queries"));
      } else if (ENDS_TRANSACTION.test(typeof first === "string" ? first : (first.text ?? ""))) {
        return Promise.reject(new PermanentError(KEEP_TRANSACTION));
      }
      return send(first, ...others);
    };
    const release = () => undefined; // the worker does that
    return new Proxy(client, {
      get: (target, name) =>
        name === "query"
          ? query
          : name === "release"
            ? release
            : (Reflect.get(target, name) as unknown),
    });
  }

  private task(): Task<never> {
    const { row, controller } = this;
    const raw = row.data ?? Buffer.alloc(0);
    let data: unknown;
    return {
      get data() {
        try {
          return (data ??= JSON.parse(raw.toString())) as never;
        } catch (error) {
          throw new PermanentError(`the payload is not JSON: ${String(error)}`);
        }
      },
      get signal() {
        return controller.signal;
      },
      raw,
      kind: row.kind,
      source: row.source,
      eventId: row.event_id,
      tenant: row.tenant,
      subject: row.subject,
      attempt: row.attempt,
      triesLeft: row.tries_left,
      dueAt: new Date(row.due_at),
      idempotencyKey: row.idempotency_key,
      traceparent: row.traceparent,
      baggage: row.baggage,
    };
  }
}

function toJson(result: unknown): string | undefined {
  try {
    return JSON.stringify(result);
  } catch (error) {
    throw new PermanentError(`the result can't be written as JSON: ${String(error)}`);
  }
}

function codeOf(thrown: unknown): string | undefined {
  return thrown instanceof pg.DatabaseError ? thrown.code : undefined;
}

function failureOf(thrown: unknown, stage: string): Failure {
  if (thrown instanceof Snooze) {
    return { snoozeMs: thrown.delayMs };
  }
  const code = stage === "finish" ? codeOf(thrown) : undefined;
  const error = code === NO_TOKEN ? KEEP_TRANSACTION : describe(thrown);
  const permanent = thrown instanceof PermanentError || code === NO_TOKEN || code === TOO_LARGE;
  return stage === "begin" || code === GAVE_WAY
    ? { error, snoozeMs: POSTPONE_MS }
    : { error, permanent };
}

/** Anything can be thrown, and PostgreSQL's text has no NUL. */
function describe(thrown: unknown): string {
  try {
    const text = thrown instanceof Error ? (thrown.stack ?? String(thrown)) : inspect(thrown);
    return text.slice(0, 6000).replaceAll("\0", "\ufffd");
  } catch {
    return "the handler threw a value that can't be shown";
  }
}
