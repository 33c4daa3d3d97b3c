import type { Format } from "./codec.js";
import { PermanentError, type Task } from "./task.js";

/** A row of worker_fetch(). */
export interface Fetched {
  token: string;
  kind: string;
  source: string;
  event_id: string;
  tenant: string;
  subject: string | null;
  data: Buffer | null;
  attempt: number;
  tries_left: number;
  due_at: Date | string;
  idempotency_key: string;
  traceparent: string | null;
  baggage: string | null;
  lease_seconds: number;
  timeout_seconds: number;
}

// The end of an occurrence's id, or of its copy from release 0.3.0.
const OCCURRENCE = /\/(\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:\d\d))(?:\/retry-\d+)?$/;

const SOURCES = Symbol("sources");

interface Lazy {
  [SOURCES]: { data(): unknown; aborts: AbortController; stops: AbortController };
}

// Most handlers use neither signal, and Node creates one only when it is read. All tasks share these
// getters, because the garbage collector is slow to free those of an object literal.
const GETTERS: PropertyDescriptorMap & ThisType<Lazy> = {
  data: {
    enumerable: true,
    configurable: true,
    get() {
      return this[SOURCES].data();
    },
  },
  signal: {
    enumerable: true,
    configurable: true,
    get() {
      return this[SOURCES].aborts.signal;
    },
  },
  stopping: {
    enumerable: true,
    configurable: true,
    get() {
      return this[SOURCES].stops.signal;
    },
  },
};

/** @internal */
export function taskOf(
  row: Omit<Fetched, "token" | "lease_seconds" | "timeout_seconds">,
  format: Format,
  aborts: AbortController,
  stops: AbortController,
): Task {
  const raw = row.data ?? Buffer.alloc(0);
  const occurrence = OCCURRENCE.exec(row.event_id)?.[1];
  let read: { data: unknown } | undefined;
  const data = () => {
    try {
      return (read ??= { data: format.read(raw.toString()) }).data;
    } catch (error) {
      const fault = format.hasCodec ? "does not fit the kind's codec" : "is not JSON";
      throw new PermanentError(`the payload ${fault}: ${String(error)}`);
    }
  };
  const fields: Omit<Task, "data" | "signal" | "stopping"> = {
    raw,
    kind: row.kind,
    source: row.source,
    eventId: row.event_id,
    tenant: row.tenant,
    subject: row.subject,
    attempt: row.attempt,
    triesLeft: row.tries_left,
    dueAt: new Date(row.due_at),
    occurrenceTime: occurrence && Date.parse(occurrence) ? new Date(occurrence) : null,
    idempotencyKey: row.idempotency_key,
    traceparent: row.traceparent,
    baggage: row.baggage,
  };
  Object.defineProperty(fields, SOURCES, { value: { data, aborts, stops } });
  return Object.defineProperties(fields, GETTERS) as Task;
}
