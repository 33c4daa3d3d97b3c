import { randomBytes } from "node:crypto";
import { hostname } from "node:os";
import pg from "pg";
import { Attempt, type Fetched, literal, RELEASE } from "./attempt.js";
import { Listener } from "./listener.js";
import type { Handler } from "./task.js";
import { interval, requireKnown, type Tasks } from "./tasks.js";
import { type Admission, WakeUps, WORKER_CHANNELS } from "./wakeups.js";

export interface Logger {
  info(message: string): void;
  warn(message: string): void;
}

export interface WorkerOptions {
  /** How many handlers run at once, each with a connection. 8 by default. */
  concurrency?: number;
  /** The longest pause of an idle worker. 250 by default. */
  pollIntervalMs?: number;
  /** How long running handlers may take after the worker is asked to stop. 20,000 by default. */
  graceMs?: number;
  /** The address of PostgreSQL itself, for wake-ups, if the worker connects to a pooler. */
  directUrl?: string;
  logger?: Logger;
}

const PREFETCH_MS = 200; // it fetches ahead what its handlers finish in this time
const MAX_PREFETCH = 250;
const MAX_WAIT_MS = 1000; // then a fetched task is released for other workers
const REPORT_MS = 2000; // a busy worker fetches this often too, so that `status` knows it
const RETRY_MS = 500;
const QUIET_MS = 10_000; // between two warnings about the ledger
const MIN_POLL_MS = 10;

/** Runs the handlers of an application's kinds, renews their leases, and records their failures. */
export class Worker {
  private readonly name = `${process.pid}@${hostname()}/${randomBytes(4).toString("hex")}`;
  private readonly options: Required<Omit<WorkerOptions, "directUrl">>;
  private readonly direct: pg.ClientConfig;
  private readonly ledger: pg.Pool;
  private readonly pool: pg.Pool;
  private readonly handlers = new Map<string, Handler<never, unknown>>();
  private queues: [string, string[]][] = [];
  private readonly held = new Set<Attempt>();
  private readonly running = new Set<Attempt>();
  private readonly wakeUps = new WakeUps();
  private ready: Attempt[] = [];
  private stopAt = Infinity;
  private fetchAt = 0;
  private fetchedAt = 0;
  private measuredAt = 0;
  private finished = 0;
  private prefetch = 0;
  private aheadMs = PREFETCH_MS;
  private pause = MIN_POLL_MS;
  private quietUntil = 0;
  private woken = false;
  private endSleep?: () => void;

  constructor(
    private readonly tasks: Tasks,
    database: string | pg.PoolConfig = {},
    options: WorkerOptions = {},
  ) {
    const { concurrency = 8, pollIntervalMs = 250, graceMs = 20_000, logger = console } = options;
    this.options = { concurrency, pollIntervalMs, graceMs, logger };
    requireKnown(options, [...Object.keys(this.options), "directUrl"]);
    if (!(Number.isInteger(concurrency) && concurrency > 0 && pollIntervalMs > 0 && graceMs >= 0)) {
      throw new RangeError("concurrency and pollIntervalMs must be above 0, and graceMs 0 or more");
    }
    const config = typeof database === "string" ? { connectionString: database } : database;
    const { directUrl } = options;
    if ([config.connectionString, directUrl].some((url) => url?.startsWith("jdbc:"))) {
      throw new RangeError("remove jdbc: from the address: postgresql://USER@HOST:PORT/DATABASE");
    }
    this.ledger = newPool({ query_timeout: 30_000, ...config, max: 1 });
    // It keeps one connection, or the first task after a pause would wait for a new session.
    this.pool = newPool({ min: 1, ...config, max: concurrency });
    this.direct = directUrl ? { ...config, connectionString: directUrl } : config;
  }

  /** Works until the signal is aborted; without one, until SIGTERM or SIGINT. */
  async run(signal?: AbortSignal): Promise<void> {
    // After the first signal, a second one ends the process.
    const unlisten = () => process.off("SIGTERM", stop).off("SIGINT", stop);
    const stop = () => {
      unlisten();
      this.info(`worker ${this.name} is stopping`);
      this.stopAt = performance.now() + this.options.graceMs;
      this.wake();
    };
    if (!signal) {
      process.on("SIGTERM", stop).on("SIGINT", stop);
    } else if (signal.aborted) {
      stop();
    }
    signal?.addEventListener("abort", stop);
    let listener;
    try {
      await this.declare();
      listener = this.listen();
      await this.work();
    } finally {
      listener?.stop();
      unlisten();
      signal?.removeEventListener("abort", stop);
      await Promise.all([this.ledger.end(), this.pool.end()]);
    }
  }

  private async declare(): Promise<void> {
    if ((await this.call("select where to_regnamespace('escapement') is null")).length > 0) {
      throw new Error("this database has no ledger; check its name, or run escapement migrate");
    }
    if ((await this.call("select where current_setting('transaction_read_only') = 'on'")).length) {
      throw new Error("this database is read-only; connect to the primary, not to a standby");
    }
    const kinds = new Map<string, string[]>();
    for (const kind of this.tasks.kinds.values()) {
      if (!kind.handler) continue;
      this.handlers.set(kind.name, kind.handler);
      const { queues, note } = await kind.declare(this.ledger);
      if (note) this.warn(`the kind ${kind.name} differs from the code: ${note}`);
      for (const queue of queues) kinds.set(queue, [...(kinds.get(queue) ?? []), kind.name]);
    }
    if (kinds.size === 0) {
      throw new Error("no kind has a handler; import the modules that call handle() first");
    }
    this.queues = [...kinds];
    await this.fetch(0);
    const names = [...this.handlers.keys()].join(", ");
    this.info(`worker ${this.name} runs ${names}`);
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
      failed: (error) => this.warn(`polls until it can listen for wake-ups: ${String(error)}`),
      recovered: () => this.info("listens for wake-ups again"),
      pooled: () =>
        this.info("polls behind a pooler; for wake-ups, set directUrl to PostgreSQL's own address"),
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
    for (const attempt of late) {
      attempt.failure ??= RELEASE;
      attempt.abort("the worker is stopping");
    }
    try {
      for (const attempt of late) await this.report(attempt);
      await this.fetch(0, { stop: true });
    } catch (error) {
      this.warn(`stopped without the ledger; the leases will expire: ${String(error)}`);
    }
  }

  /** Does what is due, and returns when to do so again. */
  private async turn(): Promise<number> {
    const now = performance.now();
    if (this.stopAt !== Infinity || (this.ready[0]?.arrivedAt ?? now) < now - MAX_WAIT_MS) {
      this.prefetch = 0;
      for (const attempt of this.ready.splice(0)) attempt.failure = RELEASE;
    }
    const held = [...this.held];
    for (const attempt of held) if (attempt.leaseUntil <= now) this.lose(attempt);
    await this.renew(held.filter((attempt) => attempt.renewAt <= now && !attempt.failure));
    for (const attempt of held) {
      // Leases come first: many failures must not delay the next renewal.
      if (attempt.failure && attempt.reportAt <= now && performance.now() < now + 100) {
        await this.report(attempt).catch((error) => this.logTrouble(error));
        if (attempt.leaseUntil <= now) this.held.delete(attempt); // then a fetch ends it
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
      const [name, last] =
        queue === admission?.queue
          ? ["internal_worker_tasks", admission.xact]
          : ["worker_fetch", stop];
      // Without a task, there is still one row for the setting.
      const all = await this.call<Fetched & { limit_wait: string | null }>(
        "select t.*, current_setting('escapement.limit_wait', true) as limit_wait" +
          ` from (select) one left join escapement.${name}(${literal(this.name)}, ${literal(queue)},` +
          ` ${limit - found}, array[${kinds.map(literal).join()}], ${last}) t on true`,
      );
      if (all[0]?.limit_wait) this.wakeUps.dueIn(Number(all[0].limit_wait));
      const rows = all.filter((row) => row.token);
      for (const row of rows) {
        const attempt = new Attempt(row, this.fetchedAt);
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
      const handler = attempt && this.handlers.get(attempt.row.kind);
      if (!handler) return;
      this.running.add(attempt);
      void attempt.run(handler, this.pool).then((failure) => {
        this.running.delete(attempt);
        this.finished++;
        attempt.failure ??= failure;
        if (!failure) {
          this.held.delete(attempt);
        } else {
          this.held.add(attempt);
          if (attempt.aborted) {
            this.info(`${attempt.name} was stopped, and its writes are rolled back`);
          } else if (failure.error) {
            this.warn(`${attempt.name} failed: ${failure.error}`);
          }
        }
        this.startHandlers();
        if (failure || this.wantsTasks() || this.stopAt !== Infinity) this.wake();
      });
    }
  }

  private async renew(attempts: Attempt[]): Promise<void> {
    if (attempts.length === 0) return;
    const askedAt = performance.now();
    const tokens = attempts.map((attempt) => literal(attempt.row.token)).join();
    const rows = await this.call<{ state: string; lease_seconds: number }>(
      `select state, lease_seconds from unnest(array[${tokens}]) with ordinality t(token, n),` +
        " escapement.worker_heartbeat(token) order by n",
    );
    attempts.forEach((attempt, i) => {
      attempt.renewed(askedAt, rows[i]?.lease_seconds ?? 0);
      if (rows[i]?.state === "LOST") this.lose(attempt);
      if (rows[i]?.state === "CANCELLED") attempt.abort("the task is cancelled");
    });
  }

  /** The handler may never return, so it frees its share of the concurrency. */
  private lose(attempt: Attempt): void {
    attempt.renewAt = Infinity;
    attempt.abort("the task's lease has expired");
    if (this.running.delete(attempt)) {
      const seconds = attempt.row.timeout_seconds;
      // The worker's own estimate of a lease ends a little early.
      if (performance.now() >= attempt.fetchedAt + (seconds - 1) * 1000) {
        attempt.failure = {
          error: `the handler has exceeded its timeout of ${seconds} s; raise the kind's option timeoutMs`,
        };
        this.warn(`${attempt.name} failed: ${attempt.failure.error}`);
      } else {
        this.held.delete(attempt);
      }
      this.startHandlers();
    }
  }

  private async report(attempt: Attempt): Promise<void> {
    const { error, snoozeMs, permanent } = attempt.failure ?? {};
    attempt.reportAt = performance.now() + RETRY_MS;
    try {
      await this.call(
        `set local lock_timeout = '50ms'; select escapement.worker_fail(${literal(attempt.row.token)},` +
          ` ${literal(error)}, ${literal(interval(snoozeMs))}, ${!permanent})`,
      );
      this.held.delete(attempt);
    } catch (thrown) {
      // A transaction that cancels the task can keep it locked.
      if (!(thrown instanceof pg.DatabaseError && thrown.code === "55P03")) throw thrown;
    }
  }

  /** A whole transaction in one message, so that a frozen process holds no locks. */
  private async call<Row>(sql: string): Promise<Row[]> {
    const all = await this.ledger.query(`set transaction isolation level read committed; ${sql}`);
    return (all as unknown as { rows: Row[] }[]).at(-1)?.rows ?? [];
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

  private logTrouble(error: unknown): void {
    if (performance.now() >= this.quietUntil) {
      this.warn(`a call of the ledger failed, and is repeated: ${String(error)}`);
      this.quietUntil = performance.now() + QUIET_MS;
    }
  }

  private info(message: string): void {
    this.options.logger.info(`escapement: ${message}`);
  }

  private warn(message: string): void {
    this.options.logger.warn(`escapement: ${message}`);
  }
}

function newPool(config: pg.PoolConfig): pg.Pool {
  const pool = new pg.Pool({
    fallback_application_name: "escapement-worker",
    connectionTimeoutMillis: 10_000,
    keepAlive: true,
    keepAliveInitialDelayMillis: 10_000,
    ...config,
  });
  // Without listeners, a lost connection would end the process. Its next query fails instead.
  return pool
    .on("error", () => undefined)
    .on("connect", (client) => client.on("error", () => undefined));
}
