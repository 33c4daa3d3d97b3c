// For Jest, in whose sandbox Node's own objects and errors are of another realm.
const { readFile } = require("node:fs/promises");
const { Tasks } = require("escapement");
const { advance, install } = require("escapement/testing");
const pg = require("pg");
const { z } = require("zod");

jest.setTimeout(90_000);
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const tasks = new Tasks("shop", { logger: { info() {}, warn: (line) => expect(line).toBe("") } });
const read = tasks.kind("read", { maxAttempts: 1 }).handle((task) => readFile(task.data.file));
const data = z.object({ when: z.coerce.date() });
const year = tasks.kind("year", { data }).handle((task) => task.data.when.getUTCFullYear());

beforeEach(() => install(tasks, pool));
afterAll(() => pool.end());

test("a typed payload arrives", async () => {
  await year.schedule(pool, structuredClone({ when: new Date(0) }), { id: 1, delayMs: 60_000 });
  expect(await advance(tasks, pool, 60_000)).toEqual([]);
  expect(await year.find(pool, 1)).toEqual({ state: "DONE", result: 1970, failure: null });
});

test("Node's own objects are data, and its errors are errors", async () => {
  await read.schedule(pool, { file: "missing", n: 2n ** 60n }, { id: 1 });
  await read.schedule(pool, structuredClone({ n: 2n ** 60n, file: "missing" }), { id: 1 });
  expect(await advance(tasks, pool)).toMatchObject([{ code: "ENOENT" }]);
  expect((await read.find(pool, 1)).failure).toMatch(/^Error: ENOENT/);
});
