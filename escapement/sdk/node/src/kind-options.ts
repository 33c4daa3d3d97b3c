import { interval, requireKnown } from "./arguments.js";
import type { Codec } from "./codec.js";

export interface KindOptions {
  queue?: string | undefined;
  maxAttempts?: number | undefined;
  leaseMs?: number | undefined;
  timeoutMs?: number | undefined;
  backoffMs?: number | undefined;
  maxBackoffMs?: number | undefined;
  key?: "ORDERED" | "REPLACE" | undefined;
  keyGroup?: string | undefined;
  maxWaitMs?: number | undefined;
  publishResult?: boolean | undefined;
  concurrency?: number | undefined;
  rate?: { count: number; perMs: number } | undefined;
  /** Makes a task with the payload `{}` at each of these times. */
  cron?: string | undefined;
  /** Of `cron`. UTC by default. */
  zone?: string | undefined;
  /** Instead of `cron`, in whole seconds. */
  everyMs?: number | undefined;
  overlap?: "SKIP" | "ALLOW" | undefined;
  missed?: "LATEST" | "NONE" | "ALL" | undefined;
}

export interface Codecs<Data, Result> {
  data?: Codec<Data>;
  result?: Codec<Result>;
}

const KNOWN: (keyof (KindOptions & Codecs<unknown, unknown>))[] = [
  ...(["queue", "maxAttempts", "leaseMs", "timeoutMs", "backoffMs", "maxBackoffMs"] as const),
  ...(["key", "keyGroup", "maxWaitMs", "publishResult", "concurrency", "rate"] as const),
  ...(["cron", "zone", "everyMs", "overlap", "missed", "data", "result"] as const),
];

/** The options as internal_declare() takes them. */
export function declarationOf(o: KindOptions, defaultQueue: string) {
  requireKnown(o, KNOWN);
  if (o.rate != null) requireKnown(o.rate, ["count", "perMs"]);
  if (o.cron != null && o.everyMs != null) {
    throw new RangeError("give either cron or everyMs");
  } else if ((o.zone ?? o.overlap ?? o.missed) != null && (o.cron ?? o.everyMs) == null) {
    throw new RangeError("zone, overlap and missed are options of a schedule; add cron or everyMs");
  }
  return {
    queue: o.queue ?? defaultQueue,
    max_attempts: o.maxAttempts,
    lease: interval("leaseMs", o.leaseMs),
    timeout: interval("timeoutMs", o.timeoutMs),
    backoff: interval("backoffMs", o.backoffMs),
    max_backoff: interval("maxBackoffMs", o.maxBackoffMs),
    key: o.key,
    key_group: o.keyGroup,
    max_wait: interval("maxWaitMs", o.maxWaitMs),
    publish_result: o.publishResult,
    concurrency: o.concurrency,
    rate: o.rate?.count,
    per: interval("rate.perMs", o.rate?.perMs),
    cron: o.cron,
    zone: o.zone,
    every: interval("everyMs", o.everyMs),
    overlap: o.overlap,
    missed: o.missed,
  };
}
