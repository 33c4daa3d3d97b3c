import { randomUUID } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { Handler } from "./task.js";
import { Waiter } from "./waiter.js";

/** A client of `pg`, whose transaction the call joins, or a pool. */
export interface Queryable {
  query(text: string, values: unknown[]): Promise<{ rows: unknown[] }>;
}

export type Id = string | number | bigint;
export type State =
  "SCHEDULED" | "RUNNING" | "DONE" | "CANCELLED" | "FAILED" | "QUARANTINED" | "UNKNOWN";
export type Cancellation = "CANCELLED" | "TOO_LATE" | "ALREADY_FAILED" | "REQUESTED" | "NOT_FOUND";

export interface KindOptions {
  queue?: string;
  maxAttempts?: number;
  leaseMs?: number;
  timeoutMs?: number;
  backoffMs?: number;
  maxBackoffMs?: number;
  key?: "ORDERED" | "REPLACE";
  keyGroup?: string;
  maxWaitMs?: number;
  publishResult?: boolean;
  concurrency?: number;
  rate?: { count: number; perMs: number };
}

export interface ScheduleOptions {
  /** By default a random one. */
  id?: Id;
  delayMs?: number;
  at?: Date;
  expiresAfterMs?: number;
  tenant?: string;
  key?: Id;
  traceparent?: string;
}

export interface Scheduled {
  id: string;
  /** False if the id was known. Then nothing was started, even if that task has ended. */
  isNew: boolean;
  state: State;
}

export interface Status<Result = unknown> {
  state: State;
  /** What the handler has returned; undefined unless the task is done. */
  result: Result | undefined;
  /** The error of the last attempt that failed. */
  failure: string | null;
}

/** The id is known with other data, or another tenant or key. The transaction continues. */
export class TaskConflictError extends Error {
  override name = "TaskConflictError";
}

/** The awaited task was cancelled, has failed, or is quarantined. */
export class TaskFailedError extends Error {
  override name = "TaskFailedError";

  constructor(
    task: string,
    readonly status: Status,
  ) {
    const reason = status.failure ? `: ${status.failure.split("\n")[0]}` : "";
    super(`the task ${task} is ${status.state}${reason}`);
  }
}

export class WaitTimeoutError extends Error {
  override name = "WaitTimeoutError";
}

/** An application. Its name gives it a source and a queue, as in Java. */
export class Tasks {
  readonly source: string;
  /** @internal */
  readonly kinds = new Map<string, Kind<never, never>>();

  constructor(application: string) {
    const name = application.replace(/[^A-Za-z0-9_-]+/g, "-").replace(/^[_-]+|-+$/g, "");
    if (name.length === 0 || name.length > 100) {
      throw new RangeError("an application's name needs 1 to 100 letters from a to z, or digits");
    }
    this.source = `/${name.toLowerCase()}`;
  }

  /** Describes a kind. The worker that has its handler declares it in the ledger. */
  kind<Data = unknown, Result = unknown>(name: string, options?: KindOptions): Kind<Data, Result> {
    if (!/^[^/*]+$/.test(name)) {
      throw new RangeError(`a kind needs a name without / and *, not "${name}"`);
    } else if (this.kinds.has(name)) {
      throw new Error(`the kind ${name} is described twice; import the first one`);
    }
    const kind = new Kind<never, never>(this.source, name, options ?? {});
    this.kinds.set(name, kind);
    return kind as unknown as Kind<Data, Result>;
  }
}

/** A kind of task. Each call is made in the transaction of the client that it gets. */
export class Kind<Data, Result> {
  /** @internal */
  handler?: Handler<Data, Result>;

  /** @internal */
  constructor(
    private readonly source: string,
    readonly name: string,
    private readonly options: KindOptions,
  ) {
    requireKnown(options, KIND_OPTIONS);
  }

  /** Registers the function that runs the tasks. */
  handle(handler: Handler<Data, Result>): this {
    if (this.handler) {
      throw new Error(`the kind ${this.name} has a handler already`);
    }
    this.handler = handler;
    return this;
  }

  /** Creates or updates the kind. `note` says why the ledger differs from the code, if it does. */
  async declare(db: Queryable): Promise<{ queues: string[]; note: string | null }> {
    const o = this.options;
    const { rows } = await db.query(
      "select queues, note from escapement.declare_kind($1, $2, $3, null, $4, $5, $6, $7, $8," +
        " $9, $10, $11, p_publish_result => $12)",
      [
        ...[this.source, this.name, o.queue ?? this.source.slice(1), o.maxAttempts],
        ...[o.leaseMs, o.timeoutMs, o.backoffMs, o.maxBackoffMs].map(interval),
        ...[o.key, o.keyGroup, interval(o.maxWaitMs), o.publishResult ?? false],
      ],
    );
    await db.query("select escapement.declare_dispatch_limit($1, $2, $3, $4, $5)", [
      ...[this.source, this.name],
      ...[o.concurrency, o.rate?.count, interval(o.rate?.perMs)],
    ]);
    return rows[0] as { queues: string[]; note: string | null };
  }

  /** Schedules a task, unless its id is known. */
  async schedule(db: Queryable, data: Data, options: ScheduleOptions = {}): Promise<Scheduled> {
    requireKnown(options, SCHEDULE_OPTIONS);
    const { at, delayMs, expiresAfterMs, tenant = "default", traceparent } = options;
    if (at !== undefined && delayMs !== undefined) {
      throw new RangeError("give either delayMs or at");
    }
    const id = text(options.id ?? randomUUID());
    const subject = options.key === undefined ? null : text(options.key);
    const payload = JSON.stringify(data) ?? "null";
    const { rows } = await db.query(
      "select state, kind, tenant, subject, data" +
        " from escapement.schedule_task($1, $2, $3, $4, $5, $6, $7, $8, null, $9, $10)",
      [
        ...[...this.key(id), payload, tenant, subject],
        ...[at?.toISOString(), interval(delayMs), interval(expiresAfterMs), traceparent],
      ],
    );
    const { state, data: stored, ...known } = rows[0] as { state: State | "NEW"; data: unknown };
    if (state === "NEW") {
      return { id, isNew: true, state: "SCHEDULED" };
    }
    const same = isDeepStrictEqual(known, { kind: this.name, tenant, subject });
    if (!same || !sameJson(String(stored), payload)) {
      throw new TaskConflictError(
        `the task ${this.name}/${id} is known with other data, or another tenant or key;` +
          " use another id",
      );
    }
    return { id, isNew: false, state };
  }

  /** With the answer CANCELLED, the task has no effect, even if its handler is running. */
  async cancel(db: Queryable, id: Id): Promise<Cancellation> {
    const { rows } = await db.query("select escapement.cancel_task($1, $2, $3)", this.key(id));
    return (rows[0] as { cancel_task: Cancellation }).cancel_task;
  }

  find(db: Queryable, id: Id): Promise<Status<Result> | undefined> {
    return this.status(db, id, null);
  }

  /** The task's result, when it is done. Throws a TaskFailedError or a WaitTimeoutError. */
  async wait(db: Queryable, id: Id, timeoutMs: number, signal?: AbortSignal): Promise<Result> {
    const deadline = performance.now() + timeoutMs;
    const [source, eventId] = this.key(id);
    const waiter = new Waiter(db, source, eventId);
    const poll = (wait: string | null) => this.status(db, id, wait, waiter.listens);
    try {
      let status = await poll("0").catch((refusal: Error & { code?: string }) => {
        if (refusal.code !== "25000") throw refusal;
        // Waiting can't succeed in a transaction. Outside of one, the next call works.
        return poll(null).catch(() => Promise.reject(refusal));
      });
      while (status?.state !== "DONE") {
        if (status && ["CANCELLED", "FAILED", "QUARANTINED"].includes(status.state)) {
          throw new TaskFailedError(eventId, status);
        }
        const left = deadline - performance.now();
        if (!(left > 0)) {
          throw new WaitTimeoutError(
            `the task ${eventId} is still ${status?.state ?? "not known"}`,
          );
        }
        await waiter.pause(left, signal);
        status = await poll(null);
      }
      return status.result as Result;
    } finally {
      waiter.close();
    }
  }

  /** If it `listens`, the ledger sends notifications of ended tasks for a while. */
  private async status(db: Queryable, id: Id, wait: string | null, listens = false) {
    const call = listens ? "internal_poll_result" : "task_result";
    const { rows } = await db.query(
      `select state, result, failure from escapement.${call}($1, $2, $3, $4)`,
      [...this.key(id), wait],
    );
    const row = rows[0] as Status<Buffer | null> | undefined;
    const result = row?.result ? (JSON.parse(row.result.toString()) as Result) : undefined;
    return row && { ...row, result };
  }

  private key(id: Id): [string, string, string] {
    return [this.source, `${this.name}/${text(id)}`, this.name];
  }
}

const KIND_OPTIONS: (keyof KindOptions)[] = [
  ...(["queue", "maxAttempts", "leaseMs", "timeoutMs", "backoffMs", "maxBackoffMs"] as const),
  ...(["key", "keyGroup", "maxWaitMs", "publishResult", "concurrency", "rate"] as const),
];
const SCHEDULE_OPTIONS: (keyof ScheduleOptions)[] = [
  ...(["id", "delayMs", "at", "expiresAfterMs", "tenant", "key", "traceparent"] as const),
];

/** Without types, a misspelt `delayMs` would run the task at once. */
export function requireKnown(options: object, known: string[]): void {
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown !== undefined) {
    throw new TypeError(`there is no option ${unknown}; use ${known.join(", ")}`);
  }
}

export function interval(ms: number | undefined): string | null {
  return ms === undefined ? null : `${ms.toFixed(3)} milliseconds`;
}

function text(id: Id): string {
  if (typeof id === "string" ? id === "" : typeof id !== "bigint" && !Number.isSafeInteger(id)) {
    throw new RangeError(`an id or key is a string or a whole number, not "${id}"`);
  }
  return String(id);
}

function sameJson(one: string, other: string): boolean {
  try {
    return isDeepStrictEqual(JSON.parse(one), JSON.parse(other));
  } catch {
    return false;
  }
}
