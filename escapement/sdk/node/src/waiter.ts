import { hash } from "node:crypto";
import { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { Listener, type Subscriber } from "./listener.js";

export const WAITER = {
  firstPauseMs: 10,
  longestPauseMs: 250,
  idleMs: 10_000, // then a listener without waiters ends
};

interface Address {
  key: string;
  config: pg.ClientConfig;
}

const addresses = new WeakMap<object, Address>();
const databases = new Map<string, Database>();

/** The pauses between the polls for one result. A notification of the task's end cuts one short. */
export class Waiter {
  readonly token: string;
  private readonly database?: Database;
  private woken = new AbortController();
  private pauseMs = WAITER.firstPauseMs;
  private quietMs = 0;

  /** Create it before the first poll, so that it misses no notification. */
  constructor(db: object, source: string, id: string) {
    this.token = hash("sha256", `${source} ${id}`).slice(0, 8);
    const address = addresses.get(db) ?? addressOf(db);
    if (address) {
      addresses.set(db, address);
      this.database = databases.get(address.key) ?? new Database(address);
      this.database.add(this);
    }
  }

  get listens(): boolean {
    return this.database?.listener?.listening ?? false;
  }

  wake(): void {
    this.woken.abort();
  }

  async pause(longestMs: number, signal?: AbortSignal): Promise<void> {
    this.database?.listen();
    const ms = Math.min(this.pauseMs, longestMs);
    const startedAt = performance.now();
    this.pauseMs = Math.min(2 * this.pauseMs, WAITER.longestPauseMs);
    try {
      const either = AbortSignal.any([this.woken.signal, ...(signal ? [signal] : [])]);
      await sleep(ms, undefined, { signal: either });
    } catch {
      // Each wake-up that doesn't end the wait delays the next one more, so that a flood of them
      // causes no more polls than none.
      const leftMs = startedAt + Math.min(this.quietMs, ms) - performance.now();
      if (leftMs > 0 || signal?.aborted) await sleep(Math.max(leftMs, 0), undefined, { signal });
      this.quietMs = Math.min(2 * this.quietMs || 10, WAITER.longestPauseMs);
    }
    this.woken = new AbortController();
  }

  close(): void {
    this.database?.remove(this);
  }
}

/** This process's waiters on one database, and the listener that they share. */
class Database implements Subscriber {
  listener?: Listener;
  private readonly waiters = new Set<Waiter>();
  private usedAt = 0;

  constructor(private readonly address: Address) {
    databases.set(address.key, this);
  }

  add(waiter: Waiter): void {
    this.waiters.add(waiter);
  }

  remove(waiter: Waiter): void {
    this.waiters.delete(waiter);
    this.usedAt = performance.now();
    if (!this.listener && this.waiters.size === 0) databases.delete(this.address.key);
  }

  listen(): void {
    this.listener ??= new Listener(this.address.config, ["escapement_ends"], this);
  }

  notified(_: string, words: string[]): void {
    const tokens = new Set(words);
    for (const waiter of this.waiters) {
      if (tokens.has(waiter.token) || tokens.has("*")) waiter.wake();
    }
  }

  connected(): void {
    for (const waiter of this.waiters) waiter.wake();
  }

  isNeeded(): boolean {
    const needed = this.waiters.size > 0 || performance.now() < this.usedAt + WAITER.idleMs;
    if (!needed) databases.delete(this.address.key);
    return needed;
  }
}

/** How to open another connection like those of a pool or client of `pg`, if that is known. */
function addressOf(db: object): Address | undefined {
  // Not instanceof, because an application can have several copies of pg.
  const { options, totalCount, connectionParameters, connection } = db as Partial<
    pg.Pool & pg.Client & { connectionParameters: pg.ClientConfig }
  >;
  let config: pg.ClientConfig;
  if (options && totalCount !== undefined && typeof options.stream !== "object") {
    config = options;
  } else if (connectionParameters && reaches(connection?.stream, connectionParameters)) {
    config = connectionParameters;
  } else {
    return undefined;
  }
  const { host, port, database, user } = new pg.Client({ ...config, stream: undefined });
  return { key: JSON.stringify([host, port, database, user]), config };
}

/** A client that was given a stream of its own, such as a tunnel, doesn't use its address. */
function reaches(stream: unknown, { host, port }: pg.ClientConfig): boolean {
  return stream instanceof Socket && (stream.remotePort === port || host?.[0] === "/");
}
