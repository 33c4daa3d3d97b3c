import type { ClientBase } from "pg";

/** One attempt of a task. */
export interface Task<Data = unknown> {
  /** The payload, read as JSON. Its type is not checked. */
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
  /** The same in all attempts. Pass it to other systems that the handler calls. */
  readonly idempotencyKey: string;
  readonly traceparent: string | null;
  readonly baggage: string | null;
  /** Aborted when the attempt can no longer complete. */
  readonly signal: AbortSignal;
}

/** What it writes with the client commits if and only if the task is done. */
export type Handler<Data, Result> = (
  task: Task<Data>,
  client: ClientBase,
) => Result | Promise<Result>;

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
