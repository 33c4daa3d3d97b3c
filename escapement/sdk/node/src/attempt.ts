import type { PoolClient } from "pg";
import { describe, type Failure, failureOf, RELEASE, type Stage } from "./failure.js";
import { type Fetched, taskOf } from "./fetched.js";
import { intercept } from "./interceptors.js";
import type { AnyKind } from "./kind.js";
import type { Log } from "./log.js";
import { type Interceptor, PermanentError, type Task } from "./task.js";

/** Calls the handler with what it writes to, and returns its result as JSON. */
export type Work = (client: unknown) => Promise<string | undefined>;

/** A source of transactions for attempts. */
export interface Transactions {
  /** Resolves only if the writes of `work` have committed with worker_finish(). */
  complete(attempt: Attempt, work: Work): Promise<void>;
}

/** A leased task. Times are those of performance.now(). */
export class Attempt {
  readonly arrivedAt = performance.now();
  leaseUntil = 0;
  renewAt = 0;
  reportAt = 0;
  failure?: Failure;
  unlogged?: Failure;
  stage: Stage = "intercept";
  /** Set if the server has become read-only, which is not the task's fault. */
  blameless = false;
  /** Rolls the open transaction back, without waiting for the handler. Never rejects. */
  rollBack?: (reason: Error) => Promise<void> | void;
  /** The attempt that is reserved to follow this one on its connection. */
  next?: Attempt;
  /** The connection on which the attempt before has begun this one's transaction. */
  begun?: PoolClient;
  private reason?: Error;
  private timedOut?: (reason: Error) => void;
  private readonly aborts = new AbortController();
  private readonly stops = new AbortController();

  constructor(
    readonly row: Fetched,
    readonly fetchedAt: number,
    readonly log: Log,
  ) {
    this.renewed(fetchedAt, row.lease_seconds);
  }

  get name(): string {
    return `attempt ${this.row.attempt} of ${this.row.source} ${this.row.event_id}`;
  }

  get aborted(): boolean {
    return this.reason !== undefined;
  }

  renewed(askedAt: number, leaseSeconds: number): void {
    // The estimate is early by the call's duration, and the ledger never shortens a live lease.
    this.leaseUntil = Math.max(this.leaseUntil, askedAt + leaseSeconds * 1000);
    this.renewAt = askedAt + Math.max((leaseSeconds * 1000) / 3, 20);
  }

  takeBegun(): PoolClient | undefined {
    const { begun } = this;
    this.begun = undefined;
    return begun;
  }

  announceStop(): void {
    this.stops.abort(new Error("the worker is stopping"));
  }

  /** Asks the handler to return, and rolls its writes back. */
  async abort(reason: string, name: "AbortError" | "TimeoutError" = "AbortError"): Promise<void> {
    this.aborts.abort((this.reason ??= Object.assign(new Error(reason), { name })));
    if (this.reason.name === "TimeoutError" && this.stage === "handler")
      this.timedOut?.(this.reason);
    await this.rollBack?.(this.reason);
  }

  /** Runs the handler in the transaction that completes the task. No failure means done. */
  async run(
    kind: AnyKind,
    interceptors: readonly Interceptor[],
    transactions: Transactions,
  ): Promise<Failure | undefined> {
    if (this.isLate()) return RELEASE;
    const task = taskOf(this.row, kind.data, this.aborts, this.stops);
    try {
      await intercept(interceptors, task, async () => {
        if (kind.data.hasCodec) void task.data; // fails even if the handler would not read it
        this.stage = "begin";
        await new Promise<void>((resolve, reject) => {
          this.timedOut = reject; // the handler may never return, and interceptors must hear of it
          const work: Work = (client) => this.handle(kind, task, client);
          transactions.complete(this, work).then(resolve, reject);
        });
        this.stage = "done";
      });
    } catch (error) {
      if (this.stage === "begin" && this.isLate()) return RELEASE;
      if (this.stage !== "done") return failureOf(error, this.stage, this.blameless);
      const text = describe(error);
      this.log.warn(`${this.name} is done, but then an interceptor threw ${text}`, error);
    } finally {
      // An attempt that was fetched ahead is old, so the collector would keep what it refers to.
      this.rollBack = this.timedOut = undefined;
    }
    return undefined;
  }

  logFailure(): void {
    const failure = this.unlogged;
    this.unlogged = undefined;
    if (failure && this.aborted) {
      this.log.info(`${this.name} was stopped, and its writes are rolled back`);
    } else if (failure?.error) {
      const outcome = failure.snoozeMs === undefined ? "failed" : "is postponed";
      this.log.warn(`${this.name} ${outcome}: ${failure.error}`, failure.thrown);
    }
  }

  private isLate(): boolean {
    return this.aborted || performance.now() >= this.leaseUntil;
  }

  private async handle(kind: AnyKind, task: Task, client: unknown): Promise<string | undefined> {
    if (this.isLate()) throw new Error("the attempt has ended before its handler could start");
    this.stage = "handler";
    const result: unknown = await kind.handler!(task, client);
    if (this.reason) throw this.reason; // it may have returned early
    try {
      return kind.result.write(result, this.log);
    } catch (error) {
      throw new PermanentError(`the result can't be written as JSON: ${String(error)}`);
    }
  }
}
