import { TaskConflictError, Tasks, Worker } from "escapement";
import { expect, test } from "vitest";
import { application, createDatabase, sharedDatabase, startWorker } from "./fixture.js";

const db = await sharedDatabase();
const { pool } = db;

async function declared(options) {
  const app = application();
  const job = app.kind(options);
  await job.declare(pool);
  return { ...app, job };
}

test("declare changes an existing kind only where its handler is", async () => {
  const options = { concurrency: 1, key: "ORDERED", maxAttempts: 1, queue: "own", everyMs: 60_000 };
  const job = application().kind(options);
  await job.handle(() => {}).declare(pool);
  const stored = () =>
    db.column(
      `select concat_ws(' ', queue, max_attempts, key_mode, concurrency) from escapement.kind k
       left join escapement.dispatch_limit using (name) where name = $1`,
      [job.name],
    );
  const other = new Tasks("shop").kind(job.name);
  expect(await other.declare(pool)).toEqual({ queues: ["own"], note: null });
  expect(await stored()).toEqual(["own 1 ORDERED 1"]);
  await other.handle(() => {}).declare(pool);
  expect(await stored()).toEqual(["shop 20"]);
});

test("a ledger that is too old is explained", async () => {
  const old = await createDatabase();
  await old.admin.query("drop function escapement.internal_declare");
  const app = application();
  app.kind().handle(() => {});
  await expect(startWorker(app, old.url)).rejects.toThrow("run escapement migrate");
  await old.close();
});

const unused = { query: () => expect.unreachable("bad input has reached the database") };
test.each([
  [(job) => job.schedule(unused, {}, 5000), "options are an object"],
  [(job) => job.schedule(unused, {}, new Date()), "options are an object"],
  [(job) => job.schedule(unused, {}, { id: null }), "an id is a string or a whole number"],
  [(job) => job.schedule(unused, {}, { id: "a\0" }), "NUL"],
  [(job) => job.schedule(unused, {}, { tenant: {} }), "a tenant is a string"],
  [(job) => job.schedule(unused, {}, { delayMs: "5000" }), "delayMs is a number of milliseconds"],
  [(job) => job.schedule(unused, {}, { expiresAfterMs: NaN }), "expiresAfterMs is a number"],
  [(job) => job.schedule(unused, {}, { at: "tomorrow" }), "at is a valid Date"],
  [(job) => job.schedule(unused, {}, { at: new Date(NaN) }), "at is a valid Date"],
  [(job) => job.schedule({ name: "Ada" }), "the database is a client or pool of pg"],
  [(job) => job.wait(unused, 1), "wait needs a timeout"],
  [(job) => job.replace(unused, {}), "replace needs the option id"],
  [(job) => job.reschedule(unused, 1, {}), "give either delayMs or at"],
  [(job) => job.reschedule(unused, 1, 5000), "options are an object"],
  [(job) => job.handle("run"), "a handler is a function"],
  [(_, tasks) => tasks.scheduleAll(unused, [{}]), "an array of kind.request"],
  [(job) => new Tasks("other").scheduleAll(unused, [job.request({})]), "of /other"],
  [(job, tasks) => tasks.scheduleAll(unused, Array(10_001).fill(job.request({}))), "split"],
  [(_, tasks) => tasks.list(unused, { states: "DONE" }), "states is an array of"],
  [(_, tasks) => tasks.list(unused, { limit: 0 }), "limit is from 1 to 1000"],
  [(_, tasks) => tasks.kind("a", { leaseMs: "5000" }), "leaseMs is a number"],
  [(_, tasks) => tasks.kind("a", { cron: "* * * * *", everyMs: 1000 }), "either cron or everyMs"],
  [(_, tasks) => tasks.kind("a", { zone: "UTC" }), "add cron or everyMs"],
  [(_, tasks) => tasks.kind("a", { data: JSON }), "data is a Zod schema or"],
  [(_, tasks) => new Worker(tasks, pool), "not a pool, client or ORM"],
])("bad input %# is refused in one line, before any SQL", async (call, message) => {
  const { tasks, kind } = application();
  await expect(Promise.try(call, kind(), tasks)).rejects.toMatchObject({
    message: expect.toSatisfy((text) => text.includes(message) && !text.includes("\n")),
  });
});

test("the same data may have another order, but no other types", async () => {
  const { job } = await declared();
  await job.schedule(pool, { a: 1, b: 2n ** 60n }, { id: 1, tenant: 7 });
  const again = (data) => job.schedule(pool, data, { id: 1, tenant: 7 });
  expect(await again({ b: 2n ** 60n, a: 1 })).toMatchObject({ isNew: false });
  await expect(again({ a: true, b: 2n ** 60n })).rejects.toThrow(TaskConflictError);
  await expect(again({ a: 1, b: 2n ** 60n + 1n })).rejects.toThrow(TaskConflictError);
});

test("a cancelled id starts nothing, which is logged once, and replace uses it again", async () => {
  const { job, tasks, warnings } = await declared();
  await job.schedule(pool, "old", { id: 1 });
  await job.schedule(pool, "old", { id: 1 });
  expect(warnings).toEqual([]);
  await job.cancel(pool, 1);
  await job.schedule(pool, "old", { id: 1 });
  await job.schedule(pool, "old", { id: 1 });
  expect(warnings).toEqual([expect.stringMatching(/started nothing.*was cancelled.*call replace/)]);
  expect(await job.replace(pool, "new", { id: 1 })).toMatchObject({ id: "1", isNew: true });
  const page = await tasks.list(pool, { kind: job });
  expect(page.tasks).toMatchObject([{ id: "1", state: "SCHEDULED", data: "new" }]);
});

test("a handler can replace its own id, and is warned if it only schedules it", async () => {
  const app = application();
  const job = app.kind().handle(async (task, client) => {
    await client.query("insert into note (text) values ($1)", [task.data]);
    if (task.data === "second") return;
    await job.schedule(client, task.data, { id: 1 });
    await job.replace(client, "second", { id: 1 });
  });
  await startWorker(app, db.url);
  await job.schedule(pool, "first", { id: 1 });
  await db.reaches(job, 1, "DONE");
  expect(await db.notes()).toEqual(["first", "second"]);
  expect(app.warnings).toEqual([expect.stringContaining("is this handler's own")]);
});

test("reschedule moves a waiting task", async () => {
  const app = application();
  const job = app.kind().handle(() => {});
  await startWorker(app, db.url);
  await job.schedule(pool, {}, { id: 1, delayMs: 3_600_000 });
  expect(await job.reschedule(pool, 2, { delayMs: 0 })).toBe("NOT_FOUND");
  expect(await job.reschedule(pool, 1, { delayMs: 0 })).toBe("RESCHEDULED");
  await db.reaches(job, 1, "DONE");
  expect(await job.reschedule(pool, 1, { at: new Date() })).toBe("NOT_WAITING");
});

test("scheduleAll stores all or none, and answers in order", async () => {
  const { job, tasks } = await declared();
  await job.schedule(pool, { a: 1, b: 2 }, { id: "known" });
  const fresh = job.request({ text: '"\\,{}' }, { id: "new", tenant: "null", delayMs: 1000 });
  const conflict = [fresh, job.request({ a: 2 }, { id: "known" })];
  await expect(tasks.scheduleAll(pool, conflict)).rejects.toThrow(TaskConflictError);
  expect(await job.find(pool, "new")).toBeUndefined();

  const same = [fresh, job.request({ b: 2, a: 1 }, { id: "known" }), fresh];
  const answers = await tasks.scheduleAll(pool, same);
  expect(answers.map(({ id, isNew }) => `${id} ${isNew}`)).toEqual([
    ...["new true", "known false", "new false"],
  ]);
  const page = await tasks.list(pool, { kind: job.name, tenant: "null" });
  expect(page.tasks).toMatchObject([{ id: "new", data: { text: '"\\,{}' } }]);
  expect(await tasks.scheduleAll(pool, [])).toEqual([]);
});

test("list filters, and goes on page by page", async () => {
  const { job, tasks } = await declared();
  const requests = [1, 2, 3, 4, 5].map((id) => job.request({ id }, { id, key: id % 2 }));
  await tasks.scheduleAll(pool, requests);
  await job.cancel(pool, 3);
  const pages = [];
  for (let after; after !== null;) {
    const page = await tasks.list(pool, { kind: job, states: ["SCHEDULED"], limit: 3, after });
    pages.push(page.tasks.map((task) => task.id));
    after = page.next;
  }
  expect(pages).toEqual([["1", "2", "4"], ["5"]]);
  expect((await tasks.list(pool, { kind: job, key: 1, states: ["CANCELLED"] })).tasks).toEqual([
    {
      ...{ id: "3", kind: job.name, state: "CANCELLED", data: { id: 3 }, dueAt: null },
      ...{ tenant: "default", key: "1", attempts: 0, failure: null },
    },
  ]);
});

test("list skips a page that the ledger has left empty", async () => {
  const { job, tasks } = await declared();
  await job.schedule(pool, {}, { id: 1 });
  const answers = [{ rows: [{ json: JSON.stringify({ id: null, next: `${job.name}/0` }) }] }];
  const sparse = { query: async (...all) => answers.pop() ?? pool.query(...all) };
  expect(await tasks.list(sparse, { kind: job })).toMatchObject({ tasks: [{ id: "1" }] });
});
