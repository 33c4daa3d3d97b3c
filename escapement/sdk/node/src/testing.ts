// Runs tasks in a test's own database, without a server. Time passes only when the test says so.
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import type { Database, Queryable } from "./adapter.js";
import { interval, requireKnown } from "./arguments.js";
import { Attempt } from "./attempt.js";
import { type Fetched, taskOf } from "./fetched.js";
import type { Kind } from "./kind.js";
import { queryable } from "./orms.js";
import { array, select, selectOne, sql } from "./sql.js";
import type { Task } from "./task.js";
import type { AnyTasks } from "./tasks.js";
import { transactionsOn } from "./test-transactions.js";

let installation: string | undefined;

/** Installs a ledger for tests, or empties the one that is there, and declares all kinds. */
export async function install(tasks: AnyTasks, db: Database): Promise<void> {
  const on = queryable(db);
  installation ??= readInstallation();
  await on.query(installation, []);
  await declare(tasks, on);
}

/**
 * Runs the tasks that are due, and those that become due within `ms`, one at a time. Returns the
 * errors of the attempts that failed.
 */
export async function advance(tasks: AnyTasks, db: Database, ms = 0): Promise<unknown[]> {
  const time = interval("the time to advance", ms);
  if (ms < 0) throw new RangeError("time can't go back; advance by 0 or more milliseconds");
  const on = queryable(db);
  const { installed } = await selectOne<{ installed: boolean }>(
    on,
    sql`select to_regnamespace('escapement_test') is not null as installed`,
  );
  if (!installed) throw new Error("this database has no ledger for tests; call install first");
  const transactions = await transactionsOn(db, tasks.adapter !== undefined);
  await declare(tasks, on);
  const handled = [...tasks.handled().keys()];
  await select(
    on,
    sql`select from escapement_test.begin_advance(${array(handled)}::text[], ${time}::interval)`,
  );

  const errors: unknown[] = [];
  for (let row; (row = await nextTask(on));) {
    const attempt = new Attempt(row, performance.now(), tasks.log);
    const failure = await attempt.run(tasks.kinds.get(row.kind)!, tasks.interceptors, transactions);
    if (!failure) continue;
    const { error, snoozeMs, permanent, thrown } = failure;
    await select(
      on,
      sql`select from escapement.worker_fail(${row.token}, ${error},
        ${interval("a snooze", snoozeMs)}::interval, ${!permanent}::boolean)`,
    );
    if (error === undefined) continue;
    if (attempt.stage === "begin") throw thrown; // the test's setup is at fault, not the task
    errors.push(thrown);
  }
  return errors;
}

/** A task for calling a handler directly. Its data has been written and read, as a worker's has. */
export function makeTask<Data, Result, Client, ReadData, ReadResult>(
  kind: Kind<Data, Result, Client, ReadData, ReadResult>,
  data: NoInfer<Data>,
  fields: Partial<Omit<Task, "data" | "raw" | "kind">> = {},
): Task<ReadData> {
  const row = {
    ...{ kind: kind.name, source: kind.source, event_id: `${kind.name}/${randomUUID()}` },
    ...{ tenant: "default", subject: null, attempt: 1, tries_left: 1, due_at: new Date() },
    ...{ idempotency_key: randomUUID(), traceparent: null, baggage: null },
    data: Buffer.from(kind.data.write(data, kind.log) ?? "null"),
  };
  const task = taskOf(row, kind.data, new AbortController(), new AbortController());
  const known = Object.keys(task).filter((name) => !["data", "raw", "kind"].includes(name));
  requireKnown(fields, known);
  return { ...task, ...fields } as Task<ReadData>;
}

/** As base64, so that no driver finds its placeholders in it, or repeats it in an error. */
function readInstallation(): string {
  const statement = gunzipSync(readFileSync(join(__dirname, "../ledger.sql.gz")));
  return `do $$ begin execute convert_from(decode('${statement.toString("base64")}', 'base64'), 'UTF8');
    exception when others then raise '%', sqlerrm using errcode = sqlstate; end $$`;
}

async function declare(tasks: AnyTasks, db: Queryable): Promise<void> {
  for (const kind of tasks.kinds.values()) await kind.declare(db);
}

async function nextTask(db: Queryable): Promise<Fetched | undefined> {
  const [row] = await select<Fetched & { bytes: string | null }>(
    db,
    sql`select *, encode(data, 'base64') as bytes from escapement_test.next_task()`,
  );
  return row && { ...row, data: Buffer.from(row.bytes ?? "", "base64") };
}
