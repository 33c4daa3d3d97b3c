import type { ClientBase } from "pg";
import type { Database, Queryable } from "./adapter.js";
import { due, type Id, requireKnown, shown, text } from "./arguments.js";
import { Format } from "./codec.js";
import { sqlstate } from "./failure.js";
import { type Codecs, declarationOf, type KindOptions } from "./kind-options.js";
import type { Log } from "./log.js";
import { queryable } from "./orms.js";
import { REQUEST_OPTIONS, type ScheduleOptions, Scheduling, TaskRequest } from "./scheduling.js";
import { fromBase64, select, selectOne, type Sql, sql } from "./sql.js";
import { TaskFailedError, WaitTimeoutError } from "./status.js";
import type { Cancellation, Rescheduling, Scheduled, Status } from "./status.js";
import type { Handler } from "./task.js";
import { Waiter } from "./waiter.js";

const SCHEDULE_OPTIONS = [...REQUEST_OPTIONS, "traceparent"];
const [NO_FUNCTION, IN_TRANSACTION] = ["42883", "25000"];

/** @internal */
export type AnyKind = Kind<unknown, unknown, unknown>;

/**
 * A kind of task. Each call is made in the transaction of the client that it gets. Without a codec,
 * the types that are read can differ from those that are written: a Date arrives as a string.
 */
export class Kind<Data, Result, Client = ClientBase, ReadData = Data, ReadResult = Result> {
  /** @internal */
  handler?: Handler<ReadData, Result, Client>;
  /** @internal */
  readonly data: Format;
  /** @internal */
  readonly result: Format;
  /** @internal */
  readonly recurs: boolean;
  private readonly declaration: string;
  private readonly scheduling: Scheduling;

  /** @internal */
  constructor(
    /** @internal */ readonly source: string,
    readonly name: string,
    options: KindOptions & Codecs<unknown, unknown>,
    /** @internal */ readonly log: Log,
  ) {
    this.declaration = JSON.stringify(declarationOf(options, source.slice(1)));
    this.recurs = (options.cron ?? options.everyMs) != null;
    this.data = new Format(name, "data", options.data);
    this.result = new Format(name, "result", options.result);
    this.scheduling = new Scheduling(source, log);
  }

  /** Registers the function that runs the tasks. */
  handle(handler: Handler<ReadData, Result, Client>): this {
    if (typeof handler !== "function") {
      throw new TypeError(`a handler is a function, not ${shown(handler)}`);
    } else if (this.handler) {
      throw new Error(`the kind ${this.name} has a handler already`);
    }
    this.handler = handler;
    return this;
  }

  /**
   * Creates the kind. With a handler, it also updates its options, limits and schedule. `note` says
   * why the ledger differs from the code, if it does.
   */
  async declare(db: Database): Promise<{ queues: string[]; note: string | null }> {
    try {
      return await selectOne(
        queryable(db),
        sql`select queues, note from escapement.internal_declare(${this.source}, ${this.name},
          ${this.declaration}::json, ${this.handler !== undefined}::boolean)`,
      );
    } catch (cause) {
      if (sqlstate(cause) !== NO_FUNCTION) throw cause;
      throw new Error("the ledger is older than this library; run escapement migrate", { cause });
    }
  }

  /** Schedules a task, unless its id is known. */
  async schedule(db: Database, data: Data, options: ScheduleOptions = {}): Promise<Scheduled> {
    const request = this.prepare(data, options, SCHEDULE_OPTIONS);
    return this.scheduling.schedule(queryable(db), request, options.traceparent);
  }

  /** Schedules a task under an id that may be in use. An old task that has not ended is cancelled. */
  async replace(db: Database, data: Data, options: ScheduleOptions & { id: Id }) {
    const request = this.prepare(data, options ?? {}, SCHEDULE_OPTIONS);
    if (options?.id === undefined) throw new TypeError("replace needs the option id");
    return this.scheduling.replace(queryable(db), request, options.traceparent);
  }

  /** Describes a task for `tasks.scheduleAll`. */
  request(data: Data, options: Omit<ScheduleOptions, "traceparent"> = {}): TaskRequest {
    return this.prepare(data, options, REQUEST_OPTIONS);
  }

  /** Moves a waiting task to another time. */
  async reschedule(db: Database, id: Id, to: { delayMs: number } | { at: Date }) {
    requireKnown(to, ["delayMs", "at"]);
    const { at, delay } = due(to);
    if (at === null && delay === null) throw new RangeError("give either delayMs or at");
    const call = sql`reschedule_task(${this.key(id)}, ${at}::timestamptz, ${delay}::interval)`;
    return answerOf<Rescheduling>(db, call);
  }

  /** With the answer CANCELLED, the task has no effect, even if its handler is running. */
  async cancel(db: Database, id: Id): Promise<Cancellation> {
    return answerOf<Cancellation>(db, sql`cancel_task(${this.key(id)})`);
  }

  async find(db: Database, id: Id): Promise<Status<ReadResult> | undefined> {
    return this.status(queryable(db), id, null);
  }

  /** The task's result, when it is done. Throws a TaskFailedError or a WaitTimeoutError. */
  async wait(db: Database, id: Id, timeoutMs: number, signal?: AbortSignal): Promise<ReadResult> {
    if (typeof timeoutMs !== "number" || Number.isNaN(timeoutMs)) {
      throw new TypeError(`wait needs a timeout in milliseconds, not ${shown(timeoutMs)}`);
    }
    const deadline = performance.now() + timeoutMs;
    const [on, eventId] = [queryable(db), this.eventId(id)];
    const waiter = new Waiter(db, this.source, eventId);
    const poll = (wait: string | null) => this.status(on, id, wait, waiter.listens);
    try {
      let status = await poll("0").catch((refusal: Error) => {
        if (sqlstate(refusal) !== IN_TRANSACTION) throw refusal;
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
      return status.result as ReadResult;
    } finally {
      waiter.close();
    }
  }

  /** If it `listens`, the ledger sends notifications of ended tasks for a while. */
  private async status(db: Queryable, id: Id, wait: string | null, listens = false) {
    const call = listens ? sql`internal_poll_result` : sql`task_result`;
    const [row] = await select<Status<string | null>>(
      db,
      sql`select state, encode(result, 'base64') as result, failure
        from escapement.${call}(${this.key(id)}, ${wait}::interval)`,
    );
    const result = row?.result ? this.result.read(fromBase64(row.result)) : undefined;
    return row && { ...row, result: result as ReadResult | undefined };
  }

  private prepare(data: Data, options: ScheduleOptions, known: string[]): TaskRequest {
    requireKnown(options, known);
    const payload = this.data.write(data, this.log) ?? "null";
    return new TaskRequest(this.source, this.name, payload, options);
  }

  private eventId(id: Id): string {
    return `${this.name}/${text("an id", id)}`;
  }

  private key(id: Id): Sql {
    return sql`${this.source}, ${this.eventId(id)}, ${this.name}`;
  }
}

async function answerOf<Answer>(db: Database, call: Sql): Promise<Answer> {
  const query = sql`select escapement.${call} as answer`;
  return (await selectOne<{ answer: Answer }>(queryable(db), query)).answer;
}
