import { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";

export const LISTENER = {
  heartbeatMs: 5000,
  timeoutMs: 5000, // for a new connection, and for each answer
  firstRetryMs: 100,
  longestRetryMs: 10_000,
};

const IS_WRITABLE = "select current_setting('transaction_read_only') = 'off' as writable";
const PROBE = `${IS_WRITABLE}, pg_backend_pid() as pid,
  to_regproc('escapement.internal_poll_result') is not null as notifies`;
// A frozen process would keep the server from cleaning its queue of notifications. The second
// setting ends the session if the server is already blocked in sending them.
const limits = (ms: number) => `set idle_session_timeout = ${ms};
  select set_config('tcp_user_timeout', '${ms}', false) where version() like '%-linux%'`;

export interface Subscriber {
  notified(channel: string, words: string[]): void;
  /** After each new connection. Notifications before it are lost. */
  connected(): void;
  /** Once for each outage. */
  failed?(error: unknown): void;
  /** After an outage, when a new connection has answered a heartbeat. */
  recovered?(): void;
  /** The address is a pooler's, so the listener has ended. */
  pooled?(): void;
  /** Asked after each heartbeat and failure. False ends the listener. */
  isNeeded?(): boolean;
}

/**
 * A connection that listens in the background, and is opened again after any failure. It never
 * keeps the process alive.
 */
export class Listener {
  listening = false;
  private readonly stopped = new AbortController();
  private retryMs = LISTENER.firstRetryMs;
  private reported = false;

  constructor(
    private readonly config: pg.ClientConfig,
    private readonly channels: string[],
    private readonly subscriber: Subscriber,
  ) {
    void this.run();
  }

  stop(): void {
    this.stopped.abort();
  }

  private async run(): Promise<void> {
    const { signal } = this.stopped;
    while (!signal.aborted) {
      try {
        return await this.listen();
      } catch (error) {
        if (signal.aborted) return;
        if (!this.reported) this.subscriber.failed?.(error);
        this.reported = true;
      }
      await sleep(this.retryMs, undefined, { signal, ref: false }).catch(() => undefined);
      this.retryMs = Math.min(2 * this.retryMs, LISTENER.longestRetryMs);
      if (this.subscriber.isNeeded?.() === false) return;
    }
  }

  /** Returns if there is no reason to connect again. */
  private async listen(): Promise<void> {
    const client = new pg.Client({
      ...this.config,
      password: this.config.password, // a pool hides it from the spread
      fallback_application_name: "escapement-listener",
      connectionTimeoutMillis: 0,
      query_timeout: undefined,
      types: { getTypeParser: () => String }, // not the application's parsers
    });
    const broken = new AbortController();
    const { signal } = broken;
    const stop = () => broken.abort();
    this.stopped.signal.addEventListener("abort", stop);
    client.on("error", (error) => broken.abort(error));
    client.on("notification", ({ channel, payload }) =>
      this.subscriber.notified(channel, (payload ?? "").split(" ")),
    );
    const ask = async (sql: string) => {
      const { rows } = await answered(client.query(sql), signal);
      const row = rows[0] as Record<string, string>;
      // A standby refuses to listen, and on a former primary nothing notifies.
      if (row.writable !== "t") throw new Error("the server is read-only");
      return row;
    };
    try {
      const connecting = client.connect();
      if (client.connection.stream instanceof Socket) client.connection.stream.unref();
      await answered(connecting, signal);
      const { pid, notifies } = await ask(PROBE);
      if (Number(pid) !== (client as unknown as { processID: number }).processID) {
        return this.subscriber.pooled?.();
      } else if (notifies !== "t") {
        throw new Error("this ledger sends no wake-ups; run escapement migrate");
      }
      const listens = this.channels.map((channel) => `listen ${channel}`);
      await answered(
        client.query([limits(6 * LISTENER.heartbeatMs), ...listens].join(";")),
        signal,
      );
      this.listening = true;
      this.subscriber.connected();
      do {
        await sleep(LISTENER.heartbeatMs, undefined, { signal, ref: false });
        await ask(IS_WRITABLE);
        // Only now, so that a server that ends each new session is not asked in a tight loop.
        this.retryMs = LISTENER.firstRetryMs;
        if (this.reported) this.subscriber.recovered?.();
        this.reported = false;
      } while (this.subscriber.isNeeded?.() !== false);
    } catch (error) {
      throw signal.aborted ? signal.reason : error;
    } finally {
      this.listening = false;
      this.stopped.signal.removeEventListener("abort", stop);
      client.end().catch(() => undefined);
      client.connection.stream.destroy(); // a dead server would never close its side
    }
  }
}

function answered<T>(answer: Promise<T>, signal: AbortSignal): Promise<T> {
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const timer = setTimeout(reject, LISTENER.timeoutMs, new Error("the server doesn't answer"));
  timer.unref();
  signal.addEventListener("abort", reject);
  answer.then(resolve, reject);
  return promise.finally(() => {
    clearTimeout(timer);
    signal.removeEventListener("abort", reject);
  });
}
