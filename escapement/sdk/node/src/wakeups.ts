export const WORKER_CHANNELS = ["escapement_requests", "escapement_tasks"];

const EMPTY_FETCH_MS = 10; // wake-ups cause one fetch without a task in this time,
const EMPTY_BURST = 5; // after this many in a row

/** Requests that a fetch admits first. */
export interface Admission {
  xact: bigint;
  queue: string;
}

/**
 * What notifications have told a worker since its last fetch. Any login can forge them. Times are
 * those of performance.now().
 */
export class WakeUps {
  private areDue = false;
  private nextDueAt = Infinity; // tasks that are due after it are left to polls
  private admission?: Admission;
  private quietUntil = -Infinity;

  /** When they ask for a fetch. */
  get fetchAt(): number {
    return Math.max(this.areDue || this.admission ? 0 : this.nextDueAt, this.quietUntil);
  }

  due(): void {
    this.areDue = true;
  }

  /** The transaction has enqueued requests that are due. */
  enqueued(xact: string, queue: string): void {
    if (/^\d{1,18}$/.test(xact)) {
      if (!this.admission || BigInt(xact) < this.admission.xact) {
        this.admission = { xact: BigInt(xact), queue };
      }
    }
  }

  /** Each entry is TASK:SLOT:DUE_MICROS:WAIT_MS. Without entries, some tasks are due. */
  scheduled(entries: string[]): void {
    if (entries.length === 0) this.due();
    for (const entry of entries) {
      const waitMs = Number(/:(\d{1,9})$/.exec(entry)?.[1]);
      if (waitMs === 0) this.due();
      if (waitMs > 0) this.dueIn(waitMs);
    }
  }

  dueIn(ms: number): void {
    this.nextDueAt = Math.min(this.nextDueAt, performance.now() + ms);
  }

  /**
   * Forgets what a fetch that begins now will find. `woken` says whether there was any. One that
   * admits requests finds nothing else, so other wake-ups come first.
   */
  take(): { woken: boolean; admission?: Admission } {
    const { admission, areDue } = this;
    const reached = this.nextDueAt <= performance.now();
    if (admission && !areDue && !reached) {
      this.admission = undefined;
      return { woken: true, admission };
    }
    if (reached) this.nextDueAt = Infinity;
    this.areDue = false;
    return { woken: areDue || reached };
  }

  foundNothing(): void {
    const now = performance.now();
    const earliest = now - (EMPTY_BURST - 1) * EMPTY_FETCH_MS;
    this.quietUntil = Math.min(Math.max(this.quietUntil, earliest), now) + EMPTY_FETCH_MS;
  }

  postpone(until: number): void {
    this.quietUntil = until;
  }
}
