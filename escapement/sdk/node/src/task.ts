import type { ClientBase } from "pg";

/** One attempt of a task. */
export interface Task<Data = unknown> {
  /** The payload, read as JSON. Only a codec checks its type. */
  readonly data: Data;
  readonly raw: Buffer;
  readonly kind: string;
  readonly source: string;
  readonly eventId: string;
  readonly tenant: string;
  readonly subject: string | null;
  readonly attempt: number;
  readonly triesLeft: number;
  readonly dueAt: Date;
  /** The time that a schedule's task is for, in all attempts. Null for other tasks. */
  readonly occurrenceTime: Date | null;
  /** The same in all attempts. Pass it to other systems that the handler calls. */
  readonly idempotencyKey: string;
  readonly traceparent: string | null;
  readonly baggage: string | null;
  /** Aborted when the attempt can no longer complete. */
  readonly signal: AbortSignal;
  /** Aborted when the worker begins to stop. The attempt can complete during the grace period. */
  readonly stopping: AbortSignal;
}

/** What it writes with the client commits if and only if the task is done. */
export type Handler<Data, Result, Client = ClientBase> = (
  task: Task<Data>,
  client: Client,
) => Result | Promise<Result>;

/** Runs around an attempt and its transaction. `proceed` rejects with the attempt's error. */
export type Interceptor = (task: Task, proceed: () => Promise<void>) => unknown;

/** Fails the task without another attempt. By default, it is then quarantined. */
export class PermanentError extends Error {
  override name = "PermanentError";
}

/** Runs the task again after a delay, without using a try. Its writes are rolled back. */
export class Snooze extends Error {
  override name = "Snooze";

  constructor(readonly delayMs: number) {
    super(`snoozed for ${delayMs} ms`);
    if (!(Number.isFinite(delayMs) && delayMs >= 0 && delayMs <= 7 * 24 * 3600_000)) {
      throw new RangeError(`a snooze is a number of milliseconds, up to 7 days, not ${delayMs}`);
    }
  }
}
