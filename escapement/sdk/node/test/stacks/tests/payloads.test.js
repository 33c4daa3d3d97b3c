import { makeTask } from "escapement/testing";
import { expect, test } from "vitest";
import { z } from "zod";
import * as mini from "zod/mini";
import { application, sharedDatabase, startWorker } from "./fixture.js";

const db = await sharedDatabase();
const WHEN = new Date("2030-01-02T03:04:05.678Z");
const Day = z.codec(z.iso.datetime(), z.date(), {
  decode: (text) => new Date(text),
  encode: (date) => date.toISOString(),
});
const SET = { encode: (set) => [...set], decode: (list) => new Set(list) };

test.each([
  [{ a: [{ b: new Map() }] }, "data.a[0].b is of type Map"],
  [new Set([1]), "data is of type Set"],
  [{ user: Promise.resolve() }, "data.user is a Promise without await"],
  [{ n: NaN }, "data.n is NaN"],
  [[Infinity], "data[0] is Infinity"],
  [{ f() {} }, "data.f is a function"],
  [{ error: new Error() }, "data.error is of type Error"],
  [{ bytes: new Uint8Array(1) }, "data.bytes is of type Uint8Array"],
  [{ when: new Date(NaN) }, "data.when is an invalid Date"],
  [{ n: 5n }, "data.n is a bigint below 2^53"],
])("without a codec, loss %# is refused with its path and the fix", (data, what) => {
  const job = application().kind();
  expect(() => job.request(data)).toThrow(`${what}, which JSON can't hold; convert it, or give`);
});

test("without a codec, a Date arrives as a string, with one warning", () => {
  const { kind, warnings } = application();
  const job = kind();
  expect(makeTask(job, { a: undefined, b: [null, 1e20] }).data).toEqual({ b: [null, 1e20] });
  expect(warnings).toEqual([]);
  expect(makeTask(job, { when: WHEN }).data).toEqual({ when: WHEN.toISOString() });
  job.request({ when: WHEN });
  expect(warnings).toEqual([expect.stringContaining("data.when is of type Date")]);
});

test("a large integer from another language arrives exactly, and can be passed on", async () => {
  const app = application();
  const job = app.kind().handle((task) => task.data);
  await startWorker(app, db.url);
  await db.pool.query("select escapement.enqueue('/shop', $1 || '/1', $1, $2, 'default')", [
    ...[
      job.name,
      '{"id": 9007199254740993, "safe": 9007199254740991, "ratio": 0.1234567890123456}',
    ],
  ]);
  const { result } = await db.reaches(job, 1, "DONE");
  expect(result).toEqual({ id: 9007199254740993n, safe: 2 ** 53 - 1, ratio: 0.1234567890123456 });
});

test("a result that JSON changes only causes a warning", async () => {
  const app = application();
  const job = app.kind().handle((_, client) => client.query("select 'NaN'::float as n"));
  await startWorker(app, db.url);
  await job.schedule(db.pool, {}, { id: 1 });
  expect((await db.reaches(job, 1, "DONE")).result.rows).toEqual([{ n: null }]);
  expect(app.warnings).toEqual([expect.stringContaining("result is of type Result")]);
});

test.each([
  ["z.codec", z.object({ when: Day }), { when: WHEN }],
  ["coercion", z.tuple([z.coerce.date(), z.coerce.bigint()]), [WHEN, 5n]],
  ["a transformation", z.string().transform((text) => new Date(text)), WHEN],
  ["a Standard Schema", mini.object({ when: mini.coerce.date() }), { when: WHEN }],
  ["two functions", SET, new Set([1, 2])],
])("with %s, a value arrives as it was", (_, data, value) => {
  const { kind, warnings } = application();
  expect(makeTask(kind({ data }), value).data).toEqual(value);
  expect(warnings).toEqual([]);
});

test.each([
  [z.object({ a: z.number() }), { a: "1" }, "refuses the value: data.a: Invalid input"],
  [z.object({ a: z.number() }), { a: 1, b: 2 }, "data.b would change"],
  [z.object({ when: z.date() }), { when: WHEN }, "data.when: Invalid input"],
  [z.any(), { m: new Map([[1, 2]]) }, "data.m would change"],
  [z.number().transform((n) => n + 1), 1, "data would change"],
  [SET, new Set([WHEN]), "data would change"],
  [{ encode: (at) => Math.floor(at / 1000), decode: (s) => new Date(s * 1000) }, WHEN, "change"],
  [{ encode: async (value) => value, decode: (json) => json }, 1, "must be synchronous"],
])("with a codec, change %# is refused", (data, value, message) => {
  expect(() => application().kind({ data }).request(value)).toThrow(message);
});

test("codecs apply in handlers, results and lists, and an unreadable payload fails for good", async () => {
  const app = application();
  const given = [];
  const job = app.kind({ data: Day, result: SET }).handle((task) => {
    given.push(task);
    return new Set([2030]);
  });
  await startWorker(app, db.url);
  await job.schedule(db.pool, WHEN, { id: 1 });
  await application().tasks.kind(job.name).schedule(db.pool, "soon", { id: 2 });
  expect((await db.reaches(job, 1, "DONE")).result).toEqual(new Set([2030]));
  expect((await db.reaches(job, 2, "QUARANTINED")).failure).toContain("does not fit the kind's");
  expect(given.map((task) => task.data)).toEqual([WHEN]);
  const { tasks } = await app.tasks.list(db.pool, { kind: job });
  expect(tasks[0].data).toEqual(WHEN);
  expect(tasks[1]).toMatchObject({ state: "QUARANTINED", data: undefined });
});

test("what arrived whole with earlier versions still does", () => {
  const { kind, warnings } = application();
  const arrived = (data) => makeTask(kind(), data).data;
  const digits = ["2000000000000000000", "1152921504606846976", "1152921504606847000"];
  expect(arrived(digits.map((one) => JSON.rawJSON(one)))).toEqual([
    2e18,
    2n ** 60n,
    1152921504606847000n,
  ]);
  expect(arrived([2e18, 2 ** 60, 1e21])).toEqual([2e18, 2 ** 60, 1e21]);
  expect(warnings).toEqual([]);
  expect(arrived([1, undefined])).toEqual([1, null]);
  BigInt.prototype.toJSON = function () {
    return String(this);
  };
  try {
    expect(arrived({ id: 5n })).toEqual({ id: "5" });
  } finally {
    delete BigInt.prototype.toJSON;
  }
  expect(warnings).toHaveLength(2);
});
