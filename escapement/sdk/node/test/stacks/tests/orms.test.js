import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { drizzle } from "drizzle-orm/node-postgres";
import { TaskConflictError } from "escapement";
import pg from "pg";
import { describe, expect, onTestFinished, test } from "vitest";
import { application, sharedDatabase, startWorker, until } from "./fixture.js";
import { ORMS } from "./orms.js";

const db = await sharedDatabase();
const [KNEX, DRIZZLE, , PRISMA_7] = ORMS;
const sessions = (condition) =>
  db.column(`select pid from pg_stat_activity where datname = current_database() and ${condition}`);
const IN_ATTEMPT = "application_name like 'escapement:%'";

function applicationOf({ open }, url = db.url, max = undefined) {
  const { orm, close } = open(url, max);
  onTestFinished(close);
  return { orm, ...application({ orm }) };
}

/** Starts a worker, and schedules the task 1. */
async function start(app, options, handler, workerOptions) {
  const job = app.kind(options).handle(handler);
  const { stop, worker } = await startWorker(app, db.url, workerOptions);
  await job.schedule(db.pool, {}, { id: 1 });
  await db.admit();
  return Object.assign(job, { stop, worker });
}

describe.each(ORMS)("$name", (stack) => {
  const { transaction, write, run } = stack;

  test("calls join its transaction, and answer as with pg", async () => {
    const { orm, tasks, kind } = applicationOf(stack);
    const job = kind();
    await expect(job.schedule(orm, {})).rejects.toThrow(/the kind \w+ is not declared/);
    await job.declare(orm);
    const data = { list: [1, [2], []], json: '{"a": 1}', text: "é'\\? $1 \0", id: 2n ** 60n };
    const undone = transaction(orm, async (tx) => {
      await job.schedule(tx, data, { id: 1 });
      await expect(job.wait(tx, 1, 0)).rejects.toThrow("commit first");
      throw new Error("undo");
    });
    await expect(undone).rejects.toThrow("undo");
    expect(await job.find(orm, 1)).toBeUndefined();

    const at = new Date("2030-01-02T03:04:05.678Z");
    await transaction(orm, async (tx) => {
      expect(await job.schedule(tx, data, { id: 1, key: "?" })).toMatchObject({ isNew: true });
      expect(await job.schedule(tx, data, { id: 1, key: "?" })).toMatchObject({ isNew: false });
      await expect(job.schedule(tx, {}, { id: 1 })).rejects.toThrow(TaskConflictError);
      await tasks.scheduleAll(tx, [job.request([1, 2], { id: 2 }), job.request("x", { id: 3 })]);
      await job.replace(tx, [3], { id: 2, at });
      expect(await job.reschedule(tx, 1, { at })).toBe("RESCHEDULED");
      expect(await job.cancel(tx, 3)).toBe("CANCELLED");
    });
    expect((await tasks.list(orm, { kind: job })).tasks).toMatchObject([
      { id: "1", data, key: "?", dueAt: at },
      { id: "2", data: [3], dueAt: at },
      { id: "3", data: "x", state: "CANCELLED" },
    ]);
  });

  test.each([
    ["its transaction, and leaves one row", true, ["3"]],
    ["the ORM itself, and leaves three", false, ["1", "2", "3"]],
  ])("a handler that fails twice writes through %s", async (_, joins, notes) => {
    const app = applicationOf(stack);
    const job = await start(app, {}, async (task, tx) => {
      await write(joins ? tx : app.orm, String(task.attempt));
      if (task.attempt < 3) throw new Error("not yet");
      return 7;
    });
    expect(await job.wait(app.orm, 1, 90_000)).toBe(7);
    expect(await db.notes()).toEqual(notes);
  });

  test("a handler has READ COMMITTED whatever the default is, and may set a role", async () => {
    const url = `${db.url}?options=-cdefault_transaction_isolation%3Dserializable`;
    await db.admin.query("grant pg_checkpoint to node_shop");
    const job = await start(applicationOf(stack, url), { maxAttempts: 1 }, async (_, tx) => {
      await run(tx, "set local role pg_checkpoint");
      const facts = "current_user || ' ' || current_setting('transaction_isolation')";
      await run(tx, `insert into note (text) select ${facts}`);
    });
    expect(await db.reaches(job, 1, "DONE", "QUARANTINED")).toMatchObject({ failure: null });
    expect(await db.notes()).toEqual(["pg_checkpoint read committed"]);
  });

  test("a commit that fails is a failure, with its cause", async () => {
    const app = applicationOf(stack);
    const seen = [];
    app.tasks.intercept((_, proceed) => proceed().catch((error) => seen.push(error)));
    const job = await start(app, { maxAttempts: 1 }, async (_, tx) => {
      await run(tx, "insert into note (text, customer) values ('orphan', 'nobody')");
    });
    const { failure } = await db.reaches(job, 1, "QUARANTINED");
    expect(failure.split("\n")[0]).toContain("violates foreign key constraint");
    expect(seen).toHaveLength(1);
    expect(await db.notes()).toEqual([]);
  });

  test("the ledger's permanent errors are recognised inside the ORM's", async () => {
    const job = await start(applicationOf(stack), {}, async (task, tx) => {
      return task.eventId.endsWith("/1") ? "x".repeat(262_144) : void (await run(tx, "rollback"));
    });
    await job.schedule(db.pool, {}, { id: 2 });
    expect((await db.reaches(job, 1, "QUARANTINED")).failure).toContain("the limit is 262144");
    expect((await db.reaches(job, 2, "QUARANTINED")).failure).toContain("must not end");
    expect(await db.outcomes(job)).toEqual(["POISONED", "POISONED"]);
  });

  test("a cancellation ends a running statement and the transaction, and refuses later ones", async () => {
    const goOn = Promise.withResolvers();
    const late = Promise.withResolvers();
    const job = await start(applicationOf(stack), { leaseMs: 3000 }, async (_, tx) => {
      await write(tx, "early");
      await Promise.allSettled([run(tx, "select pg_sleep(600)"), goOn.promise]);
      late.resolve(await Promise.allSettled([write(tx, "late")]));
    });
    await until(async () => (await sessions("wait_event = 'PgSleep'")).length);
    expect(await job.cancel(db.pool, 1)).toBe("CANCELLED");
    await until(async () => (await sessions("state <> 'idle' and usename = 'node_shop'")) == "");
    goOn.resolve();
    expect(await late.promise).toMatchObject([{ status: "rejected" }]);
    expect(await db.notes()).toEqual([]);
  });

  test("after the grace period, the transaction of a hanging handler is rolled back", async () => {
    const written = Promise.withResolvers();
    const job = await start(applicationOf(stack), {}, async (_, tx) => {
      written.resolve(await write(tx, "early"));
      await new Promise(() => {});
    });
    await written.promise;
    expect(await sessions(IN_ATTEMPT)).toHaveLength(1);
    await job.stop();
    await until(async () => (await sessions(IN_ATTEMPT)).length === 0);
    expect(await db.outcomes(job)).toEqual(["RELEASED"]);
    expect(await db.notes()).toEqual([]);
  });

  test("a lost connection fails only its attempt", async () => {
    const job = await start(applicationOf(stack), {}, async (task, tx) => {
      await write(tx, String(task.attempt));
      if (task.attempt > 1) return;
      await db.admin.query("select pg_terminate_backend($1, 60000)", await sessions(IN_ATTEMPT));
    });
    await db.reaches(job, 1, "DONE");
    expect(await db.notes()).toEqual(["2"]);
  });

  test("a pool that is smaller than the concurrency costs no tries", async () => {
    const app = applicationOf(stack, db.url, 1);
    const job = await start(app, { maxAttempts: 1 }, (task, tx) =>
      write(tx, task.eventId).then(() => {}),
    );
    const ids = [2, 3, 4, 5, 6, 7, 8, 9, 10];
    await app.tasks.scheduleAll(
      db.pool,
      ids.map((id) => job.request({}, { id })),
    );
    for (const id of [1, ...ids]) await db.reaches(job, id, "DONE");
    expect(await db.notes()).toHaveLength(10);
  });
});

test("a handler outlasts Prisma's timeout, and the next one its wait for a connection", async () => {
  const app = applicationOf(PRISMA_7, db.url, 1);
  const started = Promise.withResolvers();
  const job = await start(app, {}, async (task, tx) => {
    started.resolve();
    if (task.eventId.endsWith("/1")) await sleep(5200);
    await PRISMA_7.write(tx, `attempt ${task.attempt}`);
  });
  await started.promise;
  await job.schedule(db.pool, {}, { id: 2 });
  for (const id of [1, 2]) await db.reaches(job, id, "DONE");
  expect(await db.notes()).toEqual(["attempt 1", "attempt 1"]);
});

test("a commit whose failure Prisma hides is not taken for done", async () => {
  const { orm } = applicationOf(PRISMA_7);
  // Like a query that the handler has not awaited, this fails between the finish and the commit.
  let strays = 0;
  const stray = {
    $queryRawUnsafe: (...all) => orm.$queryRawUnsafe(...all),
    $transaction: (work, options) =>
      orm.$transaction(async (tx) => {
        await work(tx);
        if (strays-- > 0) await tx.$queryRawUnsafe("select 1 / 0").catch(() => {});
      }, options),
  };
  const app = application({ orm: stray });
  const job = await start(app, {}, async (task, tx) => {
    strays = task.attempt === 1 ? 1 : 0;
    await PRISMA_7.write(tx, String(task.attempt));
  });
  expect((await db.reaches(job, 1, "DONE")).failure).toContain("has not committed");
  expect(await db.notes()).toEqual(["2"]);
});

test("a call of Prisma with several statements does not go on after the rollback", async () => {
  const blocker = await db.admin.connect();
  onTestFinished(() => blocker.release(true));
  await blocker.query("insert into customer values ('Ada')");
  await blocker.query("begin; lock table note");
  const thrown = Promise.withResolvers();
  let call;
  const started = start(applicationOf(PRISMA_7), { maxAttempts: 1 }, async (_, tx) => {
    // It selects twice, and then inserts.
    const create = { text: "late", owner: { connect: { name: "Ada" } } };
    const upsert = tx.note.upsert({ where: { id: -1 }, create, update: {} });
    call = Promise.allSettled([upsert]);
    await until(async () => (await sessions(`${IN_ATTEMPT} and wait_event = 'relation'`)).length);
    const { worker } = await started;
    worker.ledger.interrupt = async () => {}; // as if it came between two statements
    setImmediate(thrown.resolve);
    throw new Error("meanwhile");
  });
  const job = await started;
  await thrown.promise;
  await blocker.query("commit");
  await db.reaches(job, 1, "QUARANTINED");
  expect(await call).toMatchObject([{ status: "rejected" }]);
  expect(await db.notes()).toEqual([]);
});

test.for(ORMS)("$name leaves a session that has become read-only", async (stack) => {
  const app = applicationOf(stack, db.url, 1);
  const job = await start(app, { maxAttempts: 1 }, async (task, tx) => {
    await stack.write(tx, task.eventId.at(-1));
    await stack.run(tx, "set default_transaction_read_only = on");
  });
  await db.reaches(job, 1, "DONE");
  await job.schedule(db.pool, {}, { id: 2 });
  await db.reaches(job, 2, "DONE");
  expect(await db.notes()).toEqual(["1", "2"]);
});

// Kysely and Prisma 8 share this code, and each case takes seconds.
test.for([KNEX, DRIZZLE, PRISMA_7])(
  "with $name, pg's query_timeout leaves no writes behind",
  async (stack) => {
    const app = applicationOf(stack, `${db.url}?query_timeout=1500`, 1);
    const job = await start(app, {}, async (task, tx) => {
      await stack.write(tx, String(task.attempt));
      if (task.attempt === 1) await stack.run(tx, "do 'begin perform pg_sleep(3.5); end'");
    });
    await db.reaches(job, 1, "DONE");
    expect(await db.notes()).toHaveLength(1);
    expect(await db.notes()).not.toContain("1");
  },
);

test("Drizzle gets its pool's place back if a connection is lost at its begin", async () => {
  const app = applicationOf(DRIZZLE, db.url, 1);
  const job = app.kind({ maxAttempts: 1 }).handle(() => {});
  await startWorker(app, db.url);
  app.orm.$client.once("acquire", (client) => client.connection.stream.destroy());
  await job.schedule(db.pool, {}, { id: 1 });
  await db.reaches(job, 1, "DONE");
  expect(await db.outcomes(job)).toEqual(["RELEASED", "COMPLETED"]);
});

test("a cancellation ends the transaction of a handler that streams", async () => {
  const app = applicationOf(KNEX, db.url, 1);
  const job = await start(app, { leaseMs: 3000 }, async (task, trx) => {
    for await (const row of trx.raw("select generate_series(1, 100000)").stream()) {
      app.row = row;
      await new Promise(() => {});
    }
  });
  await until(() => app.row);
  await job.cancel(db.pool, 1);
  await until(async () => (await sessions(IN_ATTEMPT)).length === 0);
  expect(await app.orm.raw("select 1")).toHaveLength(1);
});

test("a handler that exceeds its timeout frees the ORM's connection", async () => {
  const app = applicationOf(PRISMA_7, db.url, 1);
  const seen = [];
  app.tasks.intercept((_, proceed) => proceed().catch((error) => seen.push(error.name)));
  const job = await start(app, { leaseMs: 2000, timeoutMs: 2000 }, async (task, tx) => {
    await PRISMA_7.write(tx, app.hung ? "next" : "hung");
    if (app.hung) return;
    app.hung = true;
    await once(task.signal, "abort");
    await Promise.allSettled([PRISMA_7.write(tx, "late")]);
    await new Promise(() => {});
  });
  await db.reaches(job, 1, "DONE");
  expect(await db.notes()).toEqual(["next"]);
  expect(seen).toContain("TimeoutError");
});

test("a task that gets no connection from the ORM keeps its try", async () => {
  const app = applicationOf(KNEX, db.url, 1);
  const job = app.kind({ maxAttempts: 1, leaseMs: 4000, timeoutMs: 4000 }).handle(() => {});
  await startWorker(app, db.url);
  const busy = await app.orm.transaction();
  await job.schedule(db.pool, {}, { id: 1 });
  await db.admit();
  await until(() => app.warnings.some((line) => /is postponed.*no free connection/.test(line)));
  await busy.commit();
  await db.reaches(job, 1, "DONE");
});

test.each(["commit", "rollback"])("a handler's trx.%s() fails the task for good", async (end) => {
  const job = await start(applicationOf(KNEX), {}, async (_, trx) => {
    await KNEX.write(trx, "never");
    void trx[end]();
  });
  expect((await db.reaches(job, 1, "QUARANTINED")).failure).toContain("must not end");
  expect(await db.notes()).toEqual([]);
});

test.each(ORMS.filter(({ name }) => name !== "Kysely"))(
  "a nested transaction of $name is a savepoint",
  async (stack) => {
    const job = await start(applicationOf(stack), { maxAttempts: 1 }, async (_, tx) => {
      await stack.transaction(tx, async (nested) => void (await stack.write(nested, "kept")));
      const undone = stack.transaction(tx, async (nested) => {
        await stack.write(nested, "undone");
        throw new Error("undo");
      });
      await expect(undone).rejects.toThrow("undo");
    });
    expect(await db.reaches(job, 1, "DONE", "QUARANTINED")).toMatchObject({ failure: null });
    expect(await db.notes()).toEqual(["kept"]);
  },
);

test("another ORM needs only an adapter", async () => {
  const adapter = {
    query: (text, values) => db.pool.query(text, values),
    async transact(work) {
      const client = await db.pool.connect();
      await client.query("begin");
      try {
        await work({ add: () => client.query("insert into note (text) values ('own')") }, client);
        await client.query("commit");
      } finally {
        await client.query("rollback");
        client.release();
      }
    },
  };
  const job = await start(application({ orm: adapter }), {}, (_, tx) => tx.add().then(() => 7));
  expect(await job.wait(adapter, 1, 90_000)).toBe(7);
  expect(await db.notes()).toEqual(["own"]);
});

test("a transaction that the ORM does not roll back can't be committed later", async () => {
  let left;
  const adapter = {
    query: (text, values) => db.pool.query(text, values),
    async transact(work) {
      await left?.query("commit").catch(() => {});
      const client = (left = await db.pool.connect());
      onTestFinished(() => client.release(true));
      await client.query("begin");
      await work(client, client);
      await client.query("commit");
    },
  };
  const job = await start(application({ orm: adapter }), {}, async (task, client) => {
    await client.query("insert into note (text) values ($1)", [task.attempt]);
    if (task.attempt === 1) throw new Error("not yet");
  });
  await db.reaches(job, 1, "DONE");
  expect(await db.notes()).toEqual(["2"]);
});

test("an adapter with another isolation level is refused", async () => {
  const url = `${db.url}?options=-cdefault_transaction_isolation%3Dserializable`;
  const pool = new pg.Pool({ connectionString: url });
  onTestFinished(() => pool.end());
  const orm = { query: (...all) => pool.query(...all), transact: (work) => work(pool, pool) };
  await expect(start(application({ orm }), {}, () => {})).rejects.toThrow("use read committed");
});

test("a plain Queryable on Prisma gets the same answers as pg", async () => {
  const { orm } = applicationOf(PRISMA_7);
  const plain = {
    query: async (text, values) => ({ rows: await orm.$queryRawUnsafe(text, ...values) }),
  };
  const job = await start(application(), {}, () => 7);
  await db.reaches(job, 1, "DONE");
  expect(await job.find(plain, 1)).toEqual({ state: "DONE", result: 7, failure: null });
  expect(await job.schedule(plain, {}, { id: 1 })).toMatchObject({ isNew: false });
});

test("a worker does not start with an ORM that can't complete its tasks", async () => {
  const elsewhere = applicationOf(KNEX, db.url.replace(db.name, "postgres"));
  await expect(start(elsewhere, {}, () => {})).rejects.toThrow("give both the same URL");
  const single = application({ orm: drizzle(new pg.Client(db.url)) });
  await expect(start(single, {}, () => {})).rejects.toThrow("with a URL or a pool");
  expect(() => application({ orm: db.pool })).toThrow("orm is Knex, Drizzle");
});
