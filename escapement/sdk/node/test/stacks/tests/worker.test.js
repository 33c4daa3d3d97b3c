import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { drizzle } from "drizzle-orm/node-postgres";
import { PermanentError, Snooze, Worker } from "escapement";
import knex from "knex";
import pg from "pg";
import Cursor from "pg-cursor";
import QueryStream from "pg-query-stream";
import { describe, expect, test } from "vitest";
import { customer } from "../schema.js";
import { application, createDatabase, sharedDatabase, startWorker, until } from "./fixture.js";

const db = await sharedDatabase();
const INSERT = "insert into note (text) values ('written')";
const builder = knex({ client: "pg", connection: db.url, pool: { min: 0 } });

/** Runs one task, which has one try, to its end. */
async function runOne(handler, ...interceptors) {
  const app = application();
  interceptors.forEach((one) => app.tasks.intercept(one));
  const job = app.kind({ maxAttempts: 1 }).handle(handler);
  const { stop } = await startWorker(app, db.url, { graceMs: 60_000 });
  await job.schedule(db.pool, {}, { id: 1 });
  const status = await db.reaches(job, 1, "DONE", "QUARANTINED");
  await stop();
  return { ...app, ...status, outcomes: await db.outcomes(job), notes: await db.notes() };
}

describe("the lent client", () => {
  const viaCallback = (call) => {
    const { promise, resolve, reject } = Promise.withResolvers();
    call((error, result) => (error ? reject(error) : resolve(result.rows)));
    return promise;
  };
  const FORMS = {
    promise: async (client, text) => (await client.query(text)).rows,
    "second callback": (client, text) => viaCallback((done) => client.query(text, done)),
    "third callback": (client, text) => viaCallback((done) => client.query(text, [], done)),
    "own callback": (client, text) => viaCallback((callback) => client.query({ text, callback })),
    Query: (client, text) => viaCallback((done) => client.query(new pg.Query(text), done)),
    cursor: (client, text) => client.query(new Cursor(text)).read(9),
    stream: (client, text) => client.query(new QueryStream(text)).toArray(),
    Knex: async (client, text) => (await builder.raw(text).connection(client)).rows,
  };

  test.each(Object.keys(FORMS))("answers and refuses in the form of a %s", async (name) => {
    const query = FORMS[name];
    const seen = {};
    const { outcomes } = await runOne(async (_, client) => {
      seen.client = client;
      seen.rows = await query(client, "select 1 as n");
      seen.refusal = await query(client, "commit").catch((error) => error);
    });
    expect(seen.rows).toEqual([{ n: 1 }]);
    expect(seen.refusal).toBeInstanceOf(PermanentError);
    expect(outcomes).toEqual(["POISONED"]);
    await expect(query(seen.client, INSERT)).rejects.toThrow("the attempt has ended");
    expect(await db.notes()).toEqual([]);
  });

  // Vitest fails after an unhandled rejection or an uncaught exception.
  test("fails only the queries of a cancelled task, also those that nobody awaits", async () => {
    const app = application();
    const [started, late] = [Promise.withResolvers(), Promise.withResolvers()];
    const job = app.kind({ leaseMs: 3000 }).handle(async (task, client) => {
      void client.query("select pg_sleep(600)");
      started.resolve();
      if (!task.signal.aborted) await once(task.signal, "abort");
      void client.query(INSERT);
      client.query(new pg.Query(INSERT));
      await builder("note").connection(client).insert({ text: "late" }).catch(late.resolve);
    });
    await startWorker(app, db.url);
    await job.schedule(db.pool, {}, { id: 1 });
    await db.admit();
    await started.promise;
    await job.cancel(db.pool, 1);
    expect((await late.promise).message).toContain("the attempt has ended");
    expect(await db.notes()).toEqual([]);
  });

  test("does not let an open cursor block the attempt's end", async () => {
    const { state, notes } = await runOne(async (_, client) => {
      await client.query(INSERT);
      await client.query(new Cursor("select generate_series(1, 9)")).read(1);
    });
    expect([state, notes]).toEqual(["DONE", ["written"]]);
  });

  test.each([
    ["Knex", (connection) => builder.transaction((trx) => trx.raw(INSERT), { connection })],
    ["Drizzle", (client) => drizzle(client).transaction((tx) => tx.execute(INSERT))],
  ])("fails for good if %s begins a transaction on it", async (_, nest) => {
    const { outcomes, failure, notes } = await runOne((_, client) => nest(client));
    expect([outcomes, notes]).toEqual([["POISONED"], []]);
    expect(failure.split("\n")[0]).toContain("must not end its transaction");
  });

  test("may set a role that can't use the ledger", async () => {
    await db.admin.query("grant pg_signal_backend to node_shop");
    const { state, notes } = await runOne(async (_, client) => {
      await client.query("set local role pg_signal_backend");
      await client.query("insert into note (text) values (current_user)");
    });
    expect([state, notes]).toEqual(["DONE", ["pg_signal_backend"]]);
  });
});

describe("a failure", () => {
  test("is stored and logged with its causes, and the logger gets the object", async () => {
    const { failure, warnings, errors } = await runOne(async (_, client) => {
      await drizzle(client)
        .insert(customer)
        .values([{ name: "a" }, { name: "a" }]);
    });
    expect(failure.split("\n")[0]).toMatch(/Failed query.*caused by.*duplicate key/);
    expect(warnings).toEqual([expect.stringMatching(/Caused by: .*duplicate key/)]);
    expect(errors[0].cause.code).toBe("23505");
  });

  test("has the members of an AggregateError, and is bounded", async () => {
    const loop = new Error("x".repeat(100_000));
    const all = new AggregateError([new Error("no IPv6"), new Error("no IPv4"), loop]);
    const { failure } = await runOne(() => {
      throw (loop.cause = new Error("fetch failed", { cause: all }));
    });
    expect(failure).toMatch(/^Error: fetch failed \(caused by .*no IPv6.*\n[^]*no IPv4/);
    expect(failure.length).toBeLessThan(7000);
  });

  test("is a snooze or permanent also if that is only its cause", async () => {
    const { outcomes } = await runOne((task) => {
      const cause = task.attempt === 1 ? new Snooze(0) : new PermanentError("never");
      throw new Error("wrapped", { cause });
    });
    expect(outcomes).toEqual(["RELEASED", "POISONED"]);
  });

  test("is not logged if only the commit's answer was lost", async () => {
    const app = application();
    const job = app.kind().handle((_, client) => client.query(INSERT).then(() => {}));
    class Deaf extends pg.Client {
      query(text, ...others) {
        const answer = super.query(text, ...others);
        if (!String(text).endsWith("commit")) return answer;
        return answer.then(() => Promise.reject(new Error("no answer")));
      }
    }
    const seen = [];
    app.tasks.intercept((_, proceed) => proceed().catch((error) => seen.push(error.message)));
    const { stop } = await startWorker(
      app,
      { connectionString: db.url, Client: Deaf },
      { graceMs: 60_000 },
    );
    await job.schedule(db.pool, {}, { id: 1 });
    await db.reaches(job, 1, "DONE");
    await stop();
    expect([seen, app.warnings, await db.notes()]).toEqual([["no answer"], [], ["written"]]);
  });
});

describe("interceptors", () => {
  const write = async (_, client) => void (await client.query(INSERT));

  test("run in order around the transaction, and pass a context on", async () => {
    const [events, context] = [[], new AsyncLocalStorage()];
    const around = (name) => async (task, proceed) => {
      events.push(`${name} ${task.attempt}`);
      await context.run(name, proceed);
      events.push(`${name} sees ${await db.notes()}`);
    };
    const handler = async (task, client) => {
      await write(task, client);
      events.push(`handler in ${context.getStore()}`);
    };
    await runOne(handler, around("outer"), around("inner"));
    expect(events).toEqual([
      ...["outer 1", "inner 1", "handler in inner", "inner sees written", "outer sees written"],
    ]);
  });

  test("get the real error, also of a commit, and can't swallow it", async () => {
    let seen;
    const { outcomes, failure } = await runOne(
      (_, client) => client.query("insert into note values (0, '', 'nobody')").then(() => {}),
      (_, proceed) => proceed().catch((error) => (seen = error)),
    );
    expect(seen).toBeInstanceOf(pg.DatabaseError);
    expect([outcomes, failure]).toEqual([["FAILED"], expect.stringContaining("foreign key")]);
  });

  test("can replace the error", async () => {
    const { outcomes, failure } = await runOne(
      () => Promise.reject(new Error("404")),
      (_, proceed) => proceed().catch(() => Promise.reject(new PermanentError("gone"))),
    );
    expect([outcomes, failure]).toEqual([["POISONED"], expect.stringContaining("gone")]);
  });

  test("can't undo a commit", async () => {
    const { state, warnings } = await runOne(write, async (_, proceed) => {
      await proceed();
      throw new Error("late");
    });
    expect(state).toBe("DONE");
    expect(warnings).toEqual([expect.stringMatching(/is done, but .* late/)]);
  });

  test("fail the attempt if they don't proceed", async () => {
    const { failure, notes } = await runOne(write, () => {});
    expect([failure, notes]).toEqual([expect.stringContaining("without calling proceed"), []]);
  });

  test("run the handler once, even if they proceed twice and await neither", async () => {
    const { state, notes } = await runOne(write, (_, proceed) => void [proceed(), proceed()]);
    expect([state, notes]).toEqual(["DONE", ["written"]]);
  });
});

describe("a worker", () => {
  test("runs only the chosen kinds, and only once", async () => {
    const app = application();
    const [chosen, other, bare] = [app.kind().handle(() => {}), app.kind(), app.kind()];
    await other.handle(() => {}).declare(db.pool);
    await other.schedule(db.pool, {}, { id: 1 });
    const { worker } = await startWorker(app, db.url, { kinds: [chosen] });
    await chosen.schedule(db.pool, {}, { id: 1 });
    await db.reaches(chosen, 1, "DONE");
    expect((await other.find(db.pool, 1)).state).toBe("SCHEDULED");
    await expect(worker.run()).rejects.toThrow("a worker runs only once");

    const run = (kinds) => new Worker(app.tasks, db.url, { kinds }).run(AbortSignal.abort());
    await expect(run(["typo"])).rejects.toThrow("has no kind 'typo'");
    await expect(run([bare])).rejects.toThrow("has no handler");
    await startWorker(app, db.url, { kinds: [other.name] });
    await db.reaches(other, 1, "DONE");
  });

  test("tells handlers that it stops, and they can still complete", async () => {
    const app = application();
    const started = Promise.withResolvers();
    const job = app.kind().handle(async (task) => {
      started.resolve(task.stopping.aborted);
      await once(task.stopping, "abort");
      return task.signal.aborted;
    });
    const { stop } = await startWorker(app, db.url, { graceMs: 60_000 });
    await job.schedule(db.pool, {}, { id: 1 });
    await db.admit();
    expect(await started.promise).toBe(false);
    await stop();
    expect(await job.find(db.pool, 1)).toMatchObject({ state: "DONE", result: false });
  });

  test.each([
    ["last tries are not fetched ahead", 1, (leased) => leased === 1],
    ["other tries are", 2, (leased) => leased > 1],
  ])("is busy: %s", async (_, maxAttempts, isExpected) => {
    const app = application();
    const leases = [];
    const job = app.kind({ maxAttempts }).handle(async () => {
      worker.prefetch = 50; // as after many quick tasks
      const running = await app.tasks.list(db.pool, { kind: job, states: ["RUNNING"] });
      leases.push(running.tasks.length);
    });
    const { worker } = await startWorker(app, db.url, { concurrency: 1 });
    const ids = Array.from({ length: 30 }, (_, id) => id);
    await app.tasks.scheduleAll(
      db.pool,
      ids.map((id) => job.request({}, { id })),
    );
    for (const id of ids) await db.reaches(job, id, "DONE");
    expect(Math.max(...leases)).toSatisfy(isExpected);
  });

  test("declares and reports the schedules in its code, also those of other workers", async () => {
    const app = application();
    const options = { cron: "30 2 * * *", zone: "Europe/Berlin", overlap: "ALLOW", missed: "ALL" };
    const [nightly, plain] = [app.kind(options).handle(() => {}), app.kind().handle(() => {})];
    const elsewhere = app.kind({ everyMs: 60_000 });
    await startWorker(app, db.url);
    const [schedule] = await db.column(
      `select concat_ws(' ', (recurrence).cron, (recurrence).zone, overlap, missed, declared_until)
       from escapement.schedule where name = $1`,
      [nightly.name],
    );
    expect(schedule).toBe("30 2 * * * Europe/Berlin ALLOW ALL infinity");
    const reported = "select schedules from escapement.process where $1 = any(kinds)";
    expect(await db.column(reported, [plain.name])).toEqual([
      {
        [`/shop|${nightly.name}`]: true,
        [`/shop|${plain.name}`]: false,
        [`/shop|${elsewhere.name}`]: true,
      },
    ]);
  });

  test("goes on if it can't report its schedules, and repeats the report", async () => {
    const broken = await createDatabase();
    const rename = (from, to) =>
      broken.admin.query(`alter function escapement.${from} rename to ${to}`);
    await rename("internal_report_worker_schedules", "gone");
    const app = application();
    const job = app.kind().handle(() => {});
    const { worker, stop } = await startWorker(app, broken.url);
    await job.schedule(broken.pool, {}, { id: 1 });
    await broken.reaches(job, 1, "DONE");
    expect(app.warnings).toEqual([expect.stringContaining("internal_report_worker_schedules")]);
    await rename("gone", "internal_report_worker_schedules");
    worker.schedulesAt = 0; // instead of ten seconds
    await until(async () => (await broken.column("select schedules from escapement.process"))[0]);
    await stop();
    await broken.close();
  });
});
