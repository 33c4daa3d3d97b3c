import { Snooze } from "escapement";
import { advance, install, makeTask } from "escapement/testing";
import { describe, expect, onTestFinished, test } from "vitest";
import { application, createDatabase, sharedDatabase } from "./fixture.js";
import { ORMS } from "./orms.js";

const db = await sharedDatabase({ ledger: false });
const HOUR = 3_600_000;

async function connect() {
  const client = await db.pool.connect();
  onTestFinished(() => client.release(true));
  return client;
}

const PG = {
  write: (client, text) => client.query("insert into note (text) values ($1)", [text]),
  run: (client, text) => client.query(text),
  async transaction(client, work) {
    await client.query("begin");
    await work(client).finally(() => client.query("rollback"));
  },
};
const STACKS = [
  { ...PG, name: "a pool", on: () => db.pool },
  { ...PG, name: "a client", on: connect },
  ...ORMS,
];

describe.each(STACKS)("on $name", (stack) => {
  async function setUp() {
    const { orm, close } = stack.open?.(db.url) ?? {};
    if (close) onTestFinished(close);
    const app = application(orm ? { orm } : {});
    const job = app.kind({ backoffMs: 60_000 }).handle(async (task, tx) => {
      await stack.write(tx, String(task.attempt));
      if (task.attempt === 1) throw new Error("not yet");
      if (task.attempt === 2) await stack.run(tx, "update note set customer = 'nobody'");
      return 7;
    });
    const on = orm ?? (await stack.on());
    await install(app.tasks, on);
    async function failsTwice(on) {
      await job.schedule(on, {}, { id: 1 });
      expect(await advance(app.tasks, on)).toMatchObject([{ message: "not yet" }]);
      expect(await advance(app.tasks, on, HOUR)).toHaveLength(1); // the deferred constraint
      expect(await job.find(on, 1)).toMatchObject({ state: "DONE", result: 7 });
    }
    return { on, job, failsTwice };
  }

  test("a handler that fails twice leaves one row", async () => {
    const { on, failsTwice } = await setUp();
    await failsTwice(on);
    expect(await db.notes()).toEqual(["3"]);
  });

  if (stack.name === "a pool") return;
  test("a transaction that the test rolls back leaves nothing", async () => {
    const { on, job, failsTwice } = await setUp();
    const undone = stack.transaction(on, async (tx) => {
      await failsTwice(tx);
      await stack.run(tx, "select 1 / ((select array_agg(text) from note) = '{3}')::int");
      throw new Error("undo");
    });
    await expect(undone).rejects.toThrow("undo");
    expect([await db.notes(), await job.find(on, 1)]).toEqual([[], undefined]);
  });
});

test("time passes for delays, snoozes and schedules, with interceptors", async () => {
  const { tasks, kind } = application();
  const [ran, times] = [[], []];
  tasks.intercept((task, proceed) => (task.occurrenceTime || ran.push(task.data), proceed()));
  const job = kind().handle((task) => {
    if (task.data === "snoozes" && task.attempt === 1) throw new Snooze(2 * HOUR);
  });
  kind({ everyMs: HOUR }).handle((task) => {
    times.push(task.occurrenceTime.getTime());
    if (task.attempt === 1) throw new Error("once");
  });
  await install(tasks, db.pool);
  await job.schedule(db.pool, "later", { delayMs: HOUR });
  await job.schedule(db.pool, "snoozes");
  await advance(tasks, db.pool, HOUR / 2);
  expect(ran).toEqual(["snoozes"]);
  await advance(tasks, db.pool, 3 * HOUR);
  expect(ran).toEqual(["snoozes", "later", "snoozes"]);
  expect(times[0] % HOUR).toBe(0);
  expect(times.slice(0, 4).map((time) => time - times[0])).toEqual([0, 0, HOUR, HOUR]);
});

test("install empties the ledger for tests, and refuses another", async () => {
  const { tasks, kind } = application();
  const job = kind();
  await install(tasks, db.pool);
  await job.schedule(db.pool, {}, { id: 1 });
  await install(tasks, db.pool);
  expect(await job.find(db.pool, 1)).toBeUndefined();

  const real = await createDatabase();
  onTestFinished(real.close);
  await real.admin.query("drop schema if exists escapement_test cascade");
  await expect(install(tasks, real.admin)).rejects.toThrow("a ledger that is not for tests");
  await expect(advance(tasks, real.admin)).rejects.toThrow("call install first");
});

test("advance refuses a database that the handlers can't use", async () => {
  const { orm } = ORMS[0].open(db.url);
  const { tasks } = application({ orm });
  await install(tasks, db.pool);
  await expect(advance(tasks, db.pool)).rejects.toThrow("pass that ORM");
  await expect(advance(tasks, orm, -1)).rejects.toThrow("time can't go back");
});

test("makeTask makes a task with the given fields", () => {
  const job = application().kind();
  const task = makeTask(job, { n: 1 }, { attempt: 3 });
  expect(task).toMatchObject({ data: { n: 1 }, attempt: 3, kind: job.name, occurrenceTime: null });
  expect([task.signal.aborted, task.stopping.aborted]).toEqual([false, false]);
  expect(() => makeTask(job, {}, { atempt: 3 })).toThrow("there is no option atempt");
});
