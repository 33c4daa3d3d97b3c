import type pg from "pg";
import { KEEP_TRANSACTION } from "./failure.js";
import { PermanentError } from "./task.js";

const ENDS_TRANSACTION = /^\s*(commit|end|abort|rollback(?!(\s+(work|transaction))?\s+to\b))\b/i;

type Callback = (error: Error) => void;

interface Cursor {
  text?: string;
  state?: string;
  close?(done: () => void): void;
}

/** A configuration, or a Submittable such as pg-cursor. pg-query-stream wraps a cursor. */
interface Query extends Cursor {
  callback?: Callback;
  cursor?: Cursor;
  submit?: unknown;
  handleError?(error: Error, connection: unknown): void;
  on?(event: string, listener: () => void): void;
}

export function ignore(): void {}

/** The same promise, whose rejection no longer ends the process if nobody awaits it. */
export function handled<T>(promise: Promise<T>): Promise<T> {
  promise.catch(ignore);
  return promise;
}

/**
 * A client for one handler. It refuses to end the transaction, and refuses all queries after the
 * handler's end, because they would run in another task's transaction, or in none.
 */
export class Loan {
  readonly client: pg.ClientBase;
  private readonly cursors: Cursor[] = [];
  private ended = false;
  private refusedEnd?: Error;

  constructor(
    private readonly real: pg.ClientBase,
    private readonly onLate?: (error: Error) => void,
  ) {
    const query = (first: string | Query, ...others: unknown[]) => this.query(first, others);
    this.client = new Proxy(real, {
      get: (target, name) =>
        name === "query"
          ? query
          : name === "release"
            ? ignore // the worker does that
            : (Reflect.get(target, name) as unknown),
    });
  }

  /** Fails if `work` has ignored a refusal, because it may believe in its rollback. */
  async during<T>(work: () => Promise<T>): Promise<T> {
    try {
      const result = await work();
      if (this.refusedEnd) throw this.refusedEnd;
      return result;
    } finally {
      this.end();
      this.closeCursors();
    }
  }

  end(): void {
    this.ended = true;
  }

  /** Even a rollback would wait for an open cursor. */
  private closeCursors(): void {
    for (const cursor of this.cursors) {
      if (["submitted", "idle", "busy"].includes(cursor.state ?? "")) cursor.close?.(ignore);
    }
  }

  private query(first: string | Query, others: unknown[]): unknown {
    const query: Query = typeof first === "string" ? { text: first } : (first ?? {});
    const submits = typeof query.submit === "function";
    // A cancellation fails each open query, also one that nobody listens to yet.
    if (submits) query.on?.("error", ignore);
    if (this.ended) {
      const error = new Error("the attempt has ended; await each of its queries");
      this.onLate?.(error);
      return this.refuse(query, others, error);
    } else if (ENDS_TRANSACTION.test((query.cursor ?? query).text ?? "")) {
      this.refusedEnd = new PermanentError(KEEP_TRANSACTION);
      return this.refuse(query, others, this.refusedEnd);
    }
    if (submits) this.cursors.push(query.cursor ?? query);
    const real = this.real as unknown as { query(...all: unknown[]): unknown };
    const answer = real.query(first, ...others) as Partial<Promise<unknown>> | undefined;
    if (!submits) void answer?.catch?.(ignore);
    return answer;
  }

  /** Reports the error in the way that the caller expects from pg. */
  private refuse(query: Query, others: unknown[], error: Error): unknown {
    const given = others.findLast((one) => typeof one === "function") as Callback | undefined;
    const callback = given ?? query.callback;
    if (typeof query.submit === "function") {
      query.callback ??= callback;
      process.nextTick(() => query.handleError?.(error, (this.real as pg.Client).connection));
      return query;
    }
    return callback ? process.nextTick(callback, error) : handled(Promise.reject(error));
  }
}

/** The same refusal for an ORM's transaction that has the methods commit() and rollback(). */
export async function withoutEnd(transaction: object, work: () => Promise<void>): Promise<void> {
  const { commit, rollback } = transaction as { commit?: unknown; rollback?: unknown };
  if (typeof commit !== "function") return work();
  let refusal: Error | undefined;
  const refuse = () => handled(Promise.reject((refusal = new PermanentError(KEEP_TRANSACTION))));
  Object.assign(transaction, { commit: refuse, rollback: refuse });
  try {
    await work();
    if (refusal) throw refusal;
  } finally {
    Object.assign(transaction, { commit, rollback });
  }
}
