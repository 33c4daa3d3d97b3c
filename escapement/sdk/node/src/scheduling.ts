import { randomUUID } from "node:crypto";
import type { Queryable } from "./adapter.js";
import { due, type Id, interval, isArray, requireKnown, shown, text } from "./arguments.js";
import { sameJson } from "./json.js";
import type { Log } from "./log.js";
import { array, fromBase64, select, selectOne, type Sql, sql } from "./sql.js";
import { type Scheduled, type State, TaskConflictError } from "./status.js";

export interface ScheduleOptions {
  /** By default a random one. */
  id?: Id | undefined;
  delayMs?: number | undefined;
  at?: Date | undefined;
  expiresAfterMs?: number | undefined;
  tenant?: string | undefined;
  key?: Id | undefined;
  traceparent?: string | undefined;
}

/** @internal */
export const REQUEST_OPTIONS = ["id", "delayMs", "at", "expiresAfterMs", "tenant", "key"];

const MAX_REQUESTS = 10_000;
const MAX_MIB = 64; // of all payloads in one call
const HOUR_MS = 3_600_000;
const ENDED: Partial<Record<State, string>> = {
  DONE: "is done",
  FAILED: "has failed",
  CANCELLED: "was cancelled",
};

/** A task for `scheduleAll`, from `kind.request`. */
export class TaskRequest {
  readonly id: string;
  /** @internal */
  readonly fields: Record<"eventId" | "payload" | "tenant", string> &
    Record<"subject" | "at" | "delay" | "ttl", string | null>;

  /** @internal */
  constructor(
    /** @internal */ readonly source: string,
    readonly kind: string,
    payload: string,
    options: ScheduleOptions,
  ) {
    const { id = randomUUID(), tenant = "default", key } = options;
    this.id = text("an id", id);
    this.fields = {
      eventId: `${kind}/${this.id}`,
      payload,
      tenant: text("a tenant", tenant),
      subject: key === undefined ? null : text("a key", key),
      ...due(options),
      ttl: interval("expiresAfterMs", options.expiresAfterMs),
    };
  }
}

/** What the ledger has under an id. */
interface Known {
  state: State | "NEW";
  kind: string;
  tenant: string;
  subject: string | null;
  data: string | null;
}

const KNOWN = sql`state, kind, tenant, subject, encode(data, 'base64') as data`;

/** @internal The calls that create an application's tasks. */
export class Scheduling {
  constructor(
    private readonly source: string,
    private readonly log: Log,
  ) {}

  schedule(db: Queryable, request: TaskRequest, traceparent?: string): Promise<Scheduled> {
    const call = sql`schedule_task(${this.argumentsOf(request)}, ${traceparent})`;
    return this.one(db, request, call);
  }

  replace(db: Queryable, request: TaskRequest, traceparent?: string): Promise<Scheduled> {
    const call = sql`internal_replace_task(${this.argumentsOf(request)}, ${traceparent}, null,
      escapement.internal_handled_requests(${this.source}))`;
    return this.one(db, request, call);
  }

  async scheduleAll(
    db: Queryable,
    requests: readonly TaskRequest[],
    options: { traceparent?: string },
  ): Promise<Scheduled[]> {
    requireKnown(options, ["traceparent"]);
    this.requireOneCall(requests);
    if (requests.length === 0) return [];
    const all = (name: keyof TaskRequest["fields"]) =>
      array(requests.map((request) => request.fields[name]));
    const columns = sql`${all("eventId")}::text[], ${array(requests.map((one) => one.kind))}::text[],
      ${all("payload")}::text[], ${all("tenant")}::text[], ${all("subject")}::text[],
      ${all("at")}::timestamptz[], ${all("delay")}::interval[], null, ${all("ttl")}::interval[]`;
    const same = requests.map((): string | null => null);
    // The ledger compares bytes, and stores nothing if some differ. If they are the same data, the
    // second round tells it so. A third is needed only if an id was replaced in between.
    for (;;) {
      const rows = await select<Known & { differs: boolean }>(
        db,
        sql`select differs, ${KNOWN} from escapement.internal_schedule_tasks(${this.source},
          ${columns}, ${options.traceparent}, null, ${array(same)}::bytea[]) order by ord`,
      );
      if (!rows.some((row) => row.differs)) return this.answers(db, requests, rows);
      rows.forEach((row, i) => {
        if (!row.differs) return;
        requireSame(requests[i]!, row);
        same[i] = `\\x${Buffer.from(row.data!, "base64").toString("hex")}`;
      });
    }
  }

  private requireOneCall(requests: readonly TaskRequest[]): void {
    const isOwn = (one: unknown) => one instanceof TaskRequest && one.source === this.source;
    if (!isArray(requests) || !requests.every(isOwn)) {
      throw new TypeError(
        `scheduleAll takes an array of kind.request(…) of ${this.source}, not ${shown(requests)}`,
      );
    }
    const bytes = requests.reduce((sum, one) => sum + Buffer.byteLength(one.fields.payload), 0);
    if (requests.length > MAX_REQUESTS || bytes > MAX_MIB << 20) {
      throw new RangeError(
        `scheduleAll takes at most ${MAX_REQUESTS} tasks and ${MAX_MIB} MiB of payloads; split the list`,
      );
    }
  }

  private argumentsOf({ kind, fields: f }: TaskRequest): Sql {
    return sql`${this.source}, ${f.eventId}, ${kind}, ${f.payload}, ${f.tenant}, ${f.subject},
      ${f.at}::timestamptz, ${f.delay}::interval, null, ${f.ttl}::interval`;
  }

  private async one(db: Queryable, request: TaskRequest, call: Sql): Promise<Scheduled> {
    const known = await selectOne<Known>(db, sql`select ${KNOWN} from escapement.${call}`);
    if (known.state !== "NEW") requireSame(request, known);
    return (await this.answers(db, [request], [known]))[0]!;
  }

  /** Warns where a caller probably expects work that won't happen. */
  private async answers(db: Queryable, requests: readonly TaskRequest[], rows: Known[]) {
    const running = rows.some((row) => row.state === "RUNNING") ? await this.handledIn(db) : [];
    return requests.map(({ id, kind, fields: { eventId } }, i): Scheduled => {
      const { state } = rows[i]!;
      if (state === "NEW") return { id, isNew: true, state: "SCHEDULED" };
      const isOwn = running.some((one) => one === eventId || one.startsWith(`${eventId}~`));
      const reason = ENDED[state] ?? (state === "RUNNING" && isOwn && "is this handler's own");
      if (reason) {
        this.log.warnRarely(
          `${kind} ${reason}`,
          HOUR_MS,
          `schedule started nothing: the task ${eventId} ${reason}; to use its id again,` +
            " call replace (logged once an hour for this kind)",
        );
      }
      return { id, isNew: false, state };
    });
  }

  private async handledIn(db: Queryable): Promise<string[]> {
    const query = sql`select escapement.internal_handled_requests(${this.source}) as ids`;
    return (await selectOne<{ ids: string[] }>(db, query)).ids;
  }
}

function requireSame({ kind, fields }: TaskRequest, known: Known): void {
  const sameNames =
    known.kind === kind && known.tenant === fields.tenant && known.subject === fields.subject;
  if (!sameNames || !sameJson(fromBase64(known.data), fields.payload)) {
    throw new TaskConflictError(
      `the task ${fields.eventId} is known with other data, or another tenant or key;` +
        " use another id",
    );
  }
}
