import { randomBytes } from "node:crypto";
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import type pg from "pg";
import { requireKnown, shown } from "./arguments.js";
import { Attempt, type Transactions } from "./attempt.js";
import { RELEASE } from "./failure.js";
import type { AnyKind } from "./kind.js";
import { Ledger } from "./ledger.js";
import { Listener } from "./listener.js";
import { Log, type Logger } from "./log.js";
import { OrmTransactions } from "./orm-transactions.js";
import { PoolTransactions } from "./pool-transactions.js";
import { configOf, newPool } from "./pools.js";
import { stopOnSignal } from "./signals.js";
import type { AnyTasks } from "./tasks.js";
import { type Admission, WakeUps, WORKER_CHANNELS } from "./wakeups.js";

export interface WorkerOptions {
  /** How many handlers run at once, each with a connection. 8 by default. */
  concurrency?: number | undefined;
  /** The longest pause of an idle worker. 250 by default. */
  pollIntervalMs?: number | undefined;
  /** How long running handlers may take after the worker is asked to stop. 20,000 by default. */
  graceMs?: number | undefined;
  /** The address of PostgreSQL itself, for wake-ups, if the worker connects to a pooler. */
  directUrl?: string | undefined;
  /** The kinds to run. By default all that have a handler. */
  kinds?: readonly (string | { readonly name: string })[] | undefined;
  logger?: Logger | undefined;
}

const OPTIONS = ["concurrency", "pollIntervalMs", "graceMs", "directUrl", "kinds", "logger"];
const PREFETCH_MS = 200; // it fetches ahead what its handlers finish in this time
const MAX_PREFETCH = 250;
const MAX_WAIT_MS = 1000; // then a fetched task is released for other workers
const REPORT_MS = 2000; // a busy worker fetches this often too, so that `status` knows it
const SCHEDULES_MS = 10_000; // between two reports of the schedules in the code
const ROLLBACK_MS = 2000; // for ORMs, after the grace period
const RETRY_MS = 500;
const QUIET_MS = 10_000; // between two warnings about the ledger
const MIN_POLL_MS = 10;

/** Runs the handlers of an application's kinds, renews their leases, and records their failures. */
export class Worker {
  private readonly name = `${process.pid}@${hostname()}/${randomBytes(4).toString("hex")}`;
  private readonly options: Record<"concurrency" | "pollIntervalMs" | "graceMs", number>;
  private readonly chosen: WorkerOptions["kinds"];
  private readonly log: Log;
  private readonly direct: pg.ClientConfig;
  private readonly pools: { ledger: pg.Pool; handlers: pg.Pool };
  private readonly ledger: Ledger;
  private readonly transactions: Transactions;
  private kinds = new Map<string, AnyKind>();
  private queues: [string, string[]][] = [];
  private readonly held = new Set<Attempt>();
  private readonly running = new Set<Attempt>();
  private readonly wakeUps = new WakeUps();
  private ready: Attempt[] = [];
  private started = false;
  private stopAt = Infinity;
  private fetchAt = 0;
  private fetchedAt = 0;
  private measuredAt = 0;
  private finished = 0;
  private prefetch = 0;
  private aheadMs = PREFETCH_MS;
  private pause = MIN_POLL_MS;
  private schedulesAt = 0;
  private woken = false;
  private endSleep?: () => void;

  constructor(
    private readonly tasks: AnyTasks,
    database: string | pg.PoolConfig = {},
    options: WorkerOptions = {},
  ) {
    requireKnown(options, OPTIONS);
    const { concurrency = 8, pollIntervalMs = 250, graceMs = 20_000, kinds, logger } = options;
    this.options = { concurrency, pollIntervalMs, graceMs };
    this.chosen = kinds;
    this.log = logger ? new Log(logger) : tasks.log;
    if (!(Number.isInteger(concurrency) && concurrency > 0 && pollIntervalMs > 0 && graceMs >= 0)) {
      throw new RangeError("concurrency and pollIntervalMs must be above 0, and graceMs 0 or more");
    }
    const { directUrl } = options;
    const config = configOf(database);
    this.direct = directUrl ? { ...config, ...configOf(directUrl) } : config;
    this.pools = {
      ledger: newPool({ query_timeout: 30_000, ...config, max: 1 }),
      // It keeps one connection, or the first task after a pause would wait for a new session.
      handlers: newPool({ min: 1, ...config, max: concurrency }),
    };
    this.ledger = new Ledger(this.pools.ledger, this.name);
    this.transactions = tasks.adapter
      ? new OrmTransactions(tasks.adapter, this.ledger)
      : new PoolTransactions(this.pools.handlers, () =>
          // Interceptors run before the transaction begins.
          tasks.interceptors.length === 0 ? this.ready.shift() : undefined,
        );
  }

  /**
   * Works until the signal is aborted; without one, until SIGTERM or SIGINT. If the program has no
   * listener for that signal, and its server outlives the worker by five seconds, the signal ends it.
   */
  async run(signal?: AbortSignal): Promise<void> {
    if (this.started) throw new Error("a worker runs only once; create another Worker");
    if (signal && typeof signal.addEventListener !== "function") {
      throw new TypeError(`run takes an AbortSignal, not ${shown(signal)}`);
    }
    this.started = true;
    const stop = () => this.stop();
    const stopped = signal ? undefined : stopOnSignal(stop);
    if (signal?.aborted) stop();
    signal?.addEventListener("abort", stop);
    let listener;
    try {
      await this.declare();
      listener = this.listen();
      await this.work();
    } finally {
      listener?.stop();
      signal?.removeEventListener("abort", stop);
      await Promise.all([this.pools.ledger.end(), this.pools.handlers.end()]).finally(stopped);
    }
  }

  private stop(): void {
    if (this.stopAt !== Infinity) return;
    this.log.info(`worker ${this.name} is stopping`);
    this.stopAt = performance.now() + this.options.graceMs;
    for (const attempt of this.running) attempt.announceStop();
    this.wake();
  }

  private async declare(): Promise<void> {
    this.kinds = this.tasks.handled(this.chosen);
    await this.ledger.requireUsable();
    if (this.kinds.size === 0) {
      throw new Error("no kind has a handler; import the modules that call handle() first");
    }
    if (this.tasks.adapter) await this.ledger.requireSameLogin(this.tasks.adapter);
    const kinds = new Map<string, string[]>();
    for (const kind of this.kinds.values()) {
      const { queues, note } = await kind.declare(this.pools.ledger);
      if (note) this.log.warn(`the kind ${kind.name} differs from the code: ${note}`);
      for (const queue of queues) kinds.set(queue, [...(kinds.get(queue) ?? []), kind.name]);
    }
    this.queues = [...kinds];
    await this.fetch(0);
    await this.reportSchedules();
    this.log.info(`worker ${this.name} runs ${[...this.kinds.keys()].join(", ")}`);
  }

  private async reportSchedules(): Promise<void> {
    this.schedulesAt = performance.now() + SCHEDULES_MS;
    const { source, kinds } = this.tasks;
    const queues = this.queues.map(([queue]) => queue);
    const recurring = [...kinds.values()].filter((kind) => kind.recurs).map((kind) => kind.name);
    await this.ledger
      .reportSchedules(queues, source, [...this.kinds.keys()], recurring)
      .catch((error) => this.logTrouble(error, "schedules"));
  }

  private listen(): Listener {
    const serves = (name?: string) => this.queues.some(([queue]) => queue === name);
    return new Listener(this.direct, WORKER_CHANNELS, {
      notified: (channel, [first = "", ...others]) => {
        if (channel === "escapement_tasks") {
          if (serves(first)) this.wakeUps.scheduled(others);
        } else if (this.held.size < this.options.concurrency) {
          // A busy worker leaves requests to ingest, which admits them in larger batches.
          const queue = others.find(serves);
          if (queue) this.wakeUps.enqueued(first, queue);
        }
        this.endSleep?.();
      },
      connected: () => {
        this.pause = this.options.pollIntervalMs;
        this.wakeUps.due();
        this.endSleep?.();
      },
      failed: (error) =>
        this.log.warn(`polls until it can listen for wake-ups: ${String(error)}`, error),
      recovered: () => this.log.info("listens for wake-ups again"),
      pooled: () =>
        this.log.info(
          "polls behind a pooler; for wake-ups, set directUrl to PostgreSQL's own address",
        ),
    });
  }

  private async work(): Promise<void> {
    const goesOn = () =>
      this.stopAt === Infinity || (this.held.size > 0 && performance.now() < this.stopAt);
    while (goesOn()) {
      const wakeAt = await this.turn().catch((error) => {
        this.logTrouble(error);
        this.wakeUps.postpone(performance.now() + RETRY_MS);
        return performance.now() + RETRY_MS;
      });
      if (goesOn()) await this.sleepUntil(Math.min(wakeAt, this.stopAt));
    }

    this.ready = [];
    const late = [...this.held];
    const rollbacks = late.map((attempt) => {
      attempt.failure ??= RELEASE;
      return attempt.abort("the worker is stopping");
    });
    await Promise.race([Promise.all(rollbacks), sleep(ROLLBACK_MS, null, { ref: false })]);
    try {
      for (const attempt of late) await this.report(attempt);
      await this.fetch(0, { stop: true });
    } catch (error) {
      this.log.warn(`stopped without the ledger; the leases will expire: ${String(error)}`, error);
    }
  }

  /** Does what is due, and returns when to do so again. */
  private async turn(): Promise<number> {
    const now = performance.now();
    const reserved = [...this.running].flatMap(({ next }) => (next && !next.failure ? [next] : []));
    const since = Math.min(...[...reserved, ...this.ready.slice(0, 1)].map((one) => one.arrivedAt));
    if (this.stopAt !== Infinity || since < now - MAX_WAIT_MS) {
      this.prefetch = 0;
      for (const attempt of [...reserved, ...this.ready.splice(0)]) attempt.failure = RELEASE;
    }
    const held = [...this.held];
    for (const attempt of held) if (attempt.leaseUntil <= now) this.lose(attempt);
    await this.renew(held.filter((attempt) => attempt.renewAt <= now && !attempt.failure));
    for (const attempt of held) {
      // Leases come first: many failures must not delay the next renewal.
      if (attempt.failure && attempt.reportAt <= now && performance.now() < now + 100) {
        await this.report(attempt).catch((error) => this.logTrouble(error));
        if (attempt.leaseUntil <= now) this.forget(attempt); // then a fetch ends it
      }
    }

    if (now - this.measuredAt >= PREFETCH_MS) {
      const rate = this.finished / (now - this.measuredAt);
      this.prefetch = Math.min(MAX_PREFETCH, Math.floor(rate * this.aheadMs));
      this.finished = 0;
      this.measuredAt = now;
    }
    const room = this.options.concurrency + this.prefetch - this.held.size;
    const wanted = this.wantsTasks() ? Math.min(1000, room) : 0;
    if (wanted > 0 && now >= Math.min(this.fetchAt, this.wakeUps.fetchAt)) {
      const { woken, admission } = this.wakeUps.take();
      const found = await this.fetch(wanted, { admission });
      if (woken && found === 0) this.wakeUps.foundNothing();
      // Slow fetches must be larger, or the handlers would mostly wait for them.
      const took = performance.now() - this.fetchedAt;
      this.aheadMs = Math.min(Math.max(PREFETCH_MS, 4 * took), MAX_WAIT_MS / 2);
      // Where tasks come without a wake-up, as under a rate limit, more are likely to follow.
      const pause = found > 0 && !woken ? MIN_POLL_MS : 2 * this.pause;
      this.pause = Math.min(pause, this.options.pollIntervalMs);
      // A fetch that admits does not search, so it replaces no poll.
      if (!admission) this.fetchAt = found === wanted ? now : performance.now() + this.pause;
    } else if (now >= this.fetchedAt + REPORT_MS) {
      await this.fetch(0);
    }
    if (now >= this.schedulesAt) await this.reportSchedules();
    let wakeAt = Math.min(now + RETRY_MS, this.wantsTasks() ? this.fetchAt : Infinity);
    for (const attempt of this.held) {
      wakeAt = Math.min(wakeAt, attempt.failure ? attempt.reportAt : attempt.renewAt);
    }
    return wakeAt;
  }

  private wantsTasks(): boolean {
    return (
      this.stopAt === Infinity && this.held.size < this.options.concurrency + this.prefetch / 4
    );
  }

  private async fetch(
    limit: number,
    { stop = false, admission }: { stop?: boolean; admission?: Admission } = {},
  ): Promise<number> {
    let found = 0;
    this.queues.push(...this.queues.splice(0, 1)); // they take turns to be first
    const rank = ([queue]: [string, string[]]) => (queue === admission?.queue ? 0 : 1);
    for (const [queue, kinds] of this.queues.toSorted((one, other) => rank(one) - rank(other))) {
      this.fetchedAt = performance.now();
      const { rows, lastTry, limitWaitMs } = await this.ledger.fetch({
        ...{ queue, kinds, limit: limit - found, stop },
        free: Math.max(0, this.options.concurrency - this.running.size - this.ready.length),
        xact: queue === admission?.queue ? admission.xact : undefined,
      });
      if (limitWaitMs) this.wakeUps.dueIn(limitWaitMs);
      if (lastTry) [this.prefetch, this.finished, this.measuredAt] = [0, 0, performance.now()];
      for (const row of rows) {
        const attempt = new Attempt(row, this.fetchedAt, this.log);
        this.held.add(attempt);
        this.ready.push(attempt);
      }
      found += rows.length;
      this.startHandlers();
    }
    return found;
  }

  private startHandlers(): void {
    while (this.running.size < this.options.concurrency && this.stopAt === Infinity) {
      const attempt = this.ready.shift();
      const kind = attempt && this.kinds.get(attempt.row.kind);
      if (!kind) return;
      this.running.add(attempt);
      void attempt.run(kind, this.tasks.interceptors, this.transactions).then((failure) => {
        this.running.delete(attempt);
        this.finished++;
        attempt.failure ??= failure;
        if (!failure) {
          this.held.delete(attempt);
        } else {
          this.held.add(attempt);
          attempt.unlogged = failure;
          // Only the ledger knows whether a commit without an answer has failed.
          if (attempt.stage !== "finish") attempt.logFailure();
        }
        const { next } = attempt;
        attempt.next = undefined;
        if (next && !next.failure && this.stopAt === Infinity) this.ready.unshift(next);
        else if (next) next.failure ??= RELEASE;
        this.startHandlers();
        next?.takeBegun()?.release(true); // it has not started
        if (failure || this.wantsTasks() || this.stopAt !== Infinity) this.wake();
      });
    }
  }

  private async renew(attempts: Attempt[]): Promise<void> {
    if (attempts.length === 0) return;
    const askedAt = performance.now();
    const rows = await this.ledger.renew(attempts.map((attempt) => attempt.row.token));
    attempts.forEach((attempt, i) => {
      attempt.renewed(askedAt, rows[i]?.lease_seconds ?? 0);
      if (rows[i]?.state === "LOST") this.lose(attempt);
      if (rows[i]?.state === "CANCELLED") void attempt.abort("the task is cancelled");
    });
  }

  /** The handler may never return, so it frees its share of the concurrency. */
  private lose(attempt: Attempt): void {
    attempt.renewAt = Infinity;
    const seconds = attempt.row.timeout_seconds;
    // The worker's own estimate of a lease ends a little early.
    const isTimeout = performance.now() >= attempt.fetchedAt + (seconds - 1) * 1000;
    const error = `the handler has exceeded its timeout of ${seconds} s; raise the kind's option timeoutMs`;
    void (isTimeout
      ? attempt.abort(error, "TimeoutError")
      : attempt.abort("the task's lease has expired"));
    if (this.running.delete(attempt)) {
      if (isTimeout) {
        attempt.failure = { error };
        this.log.warn(`${attempt.name} failed: ${error}`);
      } else {
        this.held.delete(attempt);
      }
      this.startHandlers();
    }
  }

  private async report(attempt: Attempt): Promise<void> {
    attempt.reportAt = performance.now() + RETRY_MS;
    const state = await this.ledger.fail(attempt.row.token, attempt.failure ?? {});
    if (state === "DONE") attempt.unlogged = undefined;
    if (state) this.forget(attempt);
  }

  private forget(attempt: Attempt): void {
    this.held.delete(attempt);
    attempt.logFailure();
  }

  private async sleepUntil(wakeAt: number): Promise<void> {
    while (!this.woken) {
      const until = Math.min(wakeAt, this.wantsTasks() ? this.wakeUps.fetchAt : Infinity);
      const ms = until - performance.now();
      if (ms <= 0) break;
      let timer;
      await new Promise<void>((resolve) => {
        this.endSleep = resolve;
        timer = setTimeout(resolve, Math.ceil(ms));
      });
      clearTimeout(timer);
    }
    if (this.woken) this.fetchAt = 0;
    this.woken = false;
  }

  private wake(): void {
    this.woken = true;
    this.endSleep?.();
  }

  private logTrouble(error: unknown, topic = "ledger"): void {
    const message = `a call of the ledger failed, and is repeated: ${String(error)}`;
    this.log.warnRarely(`${this.name} ${topic}`, QUIET_MS, message, error);
  }
}
