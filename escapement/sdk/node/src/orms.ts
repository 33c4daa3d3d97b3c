// The adapters of the ORMs that are built in. They recognise an ORM by its methods, and import none.
import type { EventEmitter } from "node:events";
import type pg from "pg";
import type { Adapter, Database, Queryable } from "./adapter.js";
import { shown } from "./arguments.js";
import { ignore, Loan, withoutEnd } from "./loan.js";

type Transact<T, Options> = (work: (tx: T) => Promise<void>, options: Options) => Promise<unknown>;
type Rows = { rows: unknown[] };

const PARAMETER = /\$\d+/g;

export function queryable(db: Database): Queryable {
  const found = adapterOf(db) ?? (db as Queryable | undefined);
  if (typeof found?.query !== "function") {
    throw new TypeError(
      `the database is a client or pool of pg, or Knex, Drizzle, Kysely or Prisma, not ${shown(db)}`,
    );
  }
  return found;
}

export function adapterOf(db: unknown): Adapter<unknown> | undefined {
  const maybe = (db ?? {}) as Partial<Adapter<unknown> & Prisma7 & Kysely & Drizzle & Prisma8>;
  if (typeof maybe.transact === "function") return db as Adapter<unknown>;
  if (typeof maybe.$queryRawUnsafe === "function") return prisma7(db as Prisma7);
  if (typeof maybe.withoutPlugins === "function") return kysely(db as Kysely);
  if (typeof maybe.raw?.sql === "function") return prisma8(db as Prisma8);
  if (typeof db === "function" && typeof maybe.raw === "function") return knex(db as never);
  if (typeof maybe.execute === "function" && maybe.session) return drizzle(db as Drizzle);
  return undefined;
}

interface Knex {
  raw(text: string, values: unknown[]): Promise<Rows | unknown[]>;
  transaction: Transact<Knex, { isolationLevel: string }>;
}

function knex(db: Knex): Adapter<Knex> {
  const end = " /* escapement */";
  return {
    async query(text, values) {
      try {
        // The application's postProcessResponse may return only the rows.
        return withRows(await db.raw(text.replace(PARAMETER, "?") + end, values));
      } catch (error) {
        // Knex puts the whole statement before the message.
        if (Error.isError(error)) error.message = error.message.split(`${end} - `).at(-1)!;
        throw error;
      }
    },
    transact: (work) =>
      db.transaction((trx) => withoutEnd(trx, () => work(trx, knex(trx))), {
        isolationLevel: "read committed",
      }),
  };
}

interface Drizzle {
  execute(query: object): Promise<Rows | unknown[]>;
  session: { client?: object; transaction: Transact<Drizzle, { isolationLevel: string }> };
}

function drizzle(db: Drizzle): Adapter<Drizzle> {
  return {
    async query(sql, params) {
      try {
        return withRows(await db.execute({ getSQL: () => ({ toQuery: () => ({ sql, params }) }) }));
      } catch (error) {
        throw (error as Error).cause ?? error; // its own message is only the statement
      }
    },
    async transact(work) {
      const pool = db.session.client as pg.Pool | undefined;
      if (pool?.totalCount === undefined) {
        throw new TypeError("handlers need drizzle-orm/node-postgres with a URL or a pool");
      }
      // Drizzle would never release a connection that is lost at its "begin".
      const client = await surviving(pool).connect();
      try {
        await onDrizzleClient(db, surviving(client), (tx) => work(tx, drizzle(tx)));
      } finally {
        client.release();
      }
    },
  };
}

/** Without a listener, a lost connection would end the process. Its next query fails instead. */
function surviving<T extends EventEmitter>(emitter: T): T {
  return emitter.listeners("error").includes(ignore) ? emitter : emitter.on("error", ignore);
}

/** Drizzle's transaction would still send statements when its connection is back in the pool. */
async function onDrizzleClient(
  db: Drizzle,
  client: pg.PoolClient,
  work: (tx: Drizzle) => Promise<void>,
): Promise<void> {
  const loan = new Loan(client);
  const session = Object.create(db.session) as Drizzle["session"];
  const outsideOfWork = {
    query: (query: pg.QueryConfig, values: unknown[]) =>
      (/^(begin|commit$|rollback$)/.test(query.text) ? client : loan.client).query(query, values),
  };
  const lend = (tx: Drizzle) => {
    session.client = loan.client;
    return loan.during(() => work(tx)).finally(() => (session.client = outsideOfWork));
  };
  session.client = outsideOfWork;
  try {
    await session.transaction(lend, { isolationLevel: "read committed" });
  } finally {
    loan.end();
    session.client = loan.client;
  }
}

interface Kysely {
  withoutPlugins(): { executeQuery(query: object): Promise<Rows> };
  transaction(): { setIsolationLevel(level: string): { execute: Transact<Kysely, void> } };
}

function kysely(db: Kysely): Adapter<Kysely> {
  return {
    query(sql, parameters) {
      const query = { kind: "RawNode", sqlFragments: [sql], parameters: [] };
      const queryId = { queryId: "escapement" };
      return db.withoutPlugins().executeQuery({ sql, parameters, query, queryId });
    },
    transact: (work) =>
      db
        .transaction()
        .setIsolationLevel("read committed")
        .execute((trx) => work(trx, kysely(trx))),
  };
}

interface Prisma7 {
  $queryRawUnsafe(text: string, ...values: unknown[]): Promise<unknown[]>;
  $transaction: Transact<Prisma7, { isolationLevel: string; maxWait: number; timeout: number }>;
}

function prisma7(db: Prisma7): Adapter<Prisma7> {
  // The worker enforces the kind's timeout, and limits the wait for a connection.
  const options = { isolationLevel: "ReadCommitted", maxWait: 60_000, timeout: 2 ** 31 - 1 };
  return {
    query: async (text, values) => ({ rows: await db.$queryRawUnsafe(text, ...values) }),
    transact: (work) =>
      db.$transaction(async (tx) => {
        try {
          await work(tx, prisma7(tx));
        } catch (error) {
          // A call with several statements would go on after the rollback, and commit the others.
          // In an aborted transaction, its next statement fails.
          await tx.$queryRawUnsafe("select 'the attempt is rolled back'::int").catch(ignore);
          throw error;
        }
      }, options),
  };
}

interface Prisma8 {
  raw: {
    sql(parts: string[], ...values: unknown[]): { returnsRow(row: object): { build(): object } };
  };
  query(plan: object): PromiseLike<unknown[]>;
  transaction: Transact<Prisma8, { isolationLevel: string; timeout: null }>;
}

function prisma8(db: Prisma8): Adapter<Prisma8> {
  return {
    async query(text, values) {
      const parts = text.split(PARAMETER);
      const statement = db.raw.sql(Object.assign([...parts], { raw: parts }), ...values);
      return { rows: await db.query(statement.returnsRow({ json: "pg/text@1" }).build()) };
    },
    transact: (work) =>
      db.transaction((tx) => work(tx, prisma8(tx)), {
        isolationLevel: "ReadCommitted",
        timeout: null,
      }),
  };
}

function withRows(result: Rows | unknown[]): Rows {
  return Array.isArray(result) ? { rows: result } : result;
}
