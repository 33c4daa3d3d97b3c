import type { Queryable } from "./adapter.js";
import { type Id, requireKnown, shown, text } from "./arguments.js";
import { parse } from "./json.js";
import type { AnyKind } from "./kind.js";
import { array, fromBase64, select, sql } from "./sql.js";
import type { State } from "./status.js";

export interface ListOptions {
  kind?: string | { readonly name: string } | undefined;
  states?: readonly State[] | undefined;
  tenant?: string | undefined;
  key?: Id | undefined;
  /** From 1 to 1000. 100 by default. */
  limit?: number | undefined;
  /** The `next` of the page before. */
  after?: string | null | undefined;
}

export interface ListedTask<Data = unknown> {
  id: string;
  kind: string;
  state: State;
  /** Undefined if the payload can't be read. */
  data: Data | undefined;
  /** Null unless the task waits. */
  dueAt: Date | null;
  tenant: string;
  key: string | null;
  attempts: number;
  failure: string | null;
}

export interface TaskPage<Data = unknown> {
  tasks: ListedTask<Data>[];
  /** Null on the last page. */
  next: string | null;
}

type Row = Omit<ListedTask, "data" | "dueAt"> & Record<"data" | "due" | "next", string | null>;

const STATES = ["SCHEDULED", "RUNNING", "DONE", "CANCELLED", "FAILED", "QUARANTINED", "UNKNOWN"];
const MAX_LIMIT = 1000;

/** @internal */
export async function list(
  db: Queryable,
  source: string,
  kinds: ReadonlyMap<string, AnyKind>,
  options: ListOptions,
): Promise<TaskPage> {
  requireKnown(options, ["kind", "states", "tenant", "key", "limit", "after"]);
  const { kind, states, tenant, key, limit = 100 } = options;
  if (!(Number.isInteger(limit) && limit >= 1 && limit <= MAX_LIMIT)) {
    throw new RangeError(`limit is from 1 to ${MAX_LIMIT}, not ${shown(limit)}`);
  } else if (states !== undefined && !states?.every?.((one) => STATES.includes(one))) {
    throw new RangeError(`states is an array of ${STATES.join(", ")}, not ${shown(states)}`);
  }
  const optional = (name: string, value?: Id) => (value === undefined ? null : text(name, value));
  const name = optional("a kind", typeof kind === "object" && kind ? (kind.name ?? "") : kind);
  const filter = sql`${source}, ${name && array([name])}::text[], ${states && array(states)}::text[],
    ${optional("a tenant", tenant)}, ${optional("a key", key)}`;
  const page: TaskPage = { tasks: [], next: options.after ?? null };
  // The ledger examines a limited number of tasks in each call.
  do {
    const rows = await select<Row>(
      db,
      sql`select id, kind, state, encode(data, 'base64') as data, due_at as due, tenant,
          subject as key, attempts, failure, next_page as next
        from escapement.internal_list_tasks(${filter}, ${page.next}, ${limit}::int)`,
    );
    page.tasks = rows.filter((row) => row.id !== null).map((row) => listed(row, kinds));
    page.next = rows.at(-1)?.next ?? null;
  } while (page.tasks.length === 0 && page.next !== null);
  return page;
}

function listed(row: Row, kinds: ReadonlyMap<string, AnyKind>): ListedTask {
  const { kind, state, tenant, key, attempts, failure } = row;
  const format = kinds.get(kind)?.data ?? { read: parse };
  let data;
  try {
    data = format.read(fromBase64(row.data));
  } catch {
    // Its task is quarantined when it runs, and must still be listed.
  }
  return {
    id: row.id.slice(kind.length + 1),
    ...{ kind, state, tenant, key, attempts, failure },
    dueAt: row.due === null ? null : new Date(row.due),
    data,
  };
}
