import type pg from "pg";
import type { Adapter, Database, Queryable } from "./adapter.js";
import type { Transactions } from "./attempt.js";
import { ignore, Loan, withoutEnd } from "./loan.js";
import { OrmTransactions } from "./orm-transactions.js";
import { adapterOf, queryable } from "./orms.js";
import { PoolTransactions } from "./pool-transactions.js";
import { selectOne, sql } from "./sql.js";

const TRANSACTION = {
  begin: ["begin isolation level read committed"],
  commit: ["commit"],
  rollback: ["rollback"],
};
const SAVEPOINT = {
  begin: ["savepoint escapement"],
  // It checks deferred constraints as a commit would, and leaves them deferred.
  commit: [
    ...["savepoint checks", "set constraints all immediate", "rollback to checks"],
    "release escapement",
  ],
  rollback: ["rollback to escapement", "release escapement"],
};

/** Transactions for attempts on whatever a test has. In an open transaction they are savepoints. */
export async function transactionsOn(db: Database, wantsOrm: boolean): Promise<Transactions> {
  const [on, orm] = [queryable(db), adapterOf(db)];
  if (wantsOrm !== (orm !== undefined)) {
    throw new TypeError(
      wantsOrm
        ? "these handlers get an ORM's transaction; pass that ORM, or one of its transactions"
        : "these handlers get a client of pg; pass a pool or a client, or give Tasks the option orm",
    );
  }
  if ("totalCount" in db && !orm) return new PoolTransactions(db as pg.Pool);
  const nested = await isInTransaction(on);
  const adapter = orm && !nested ? orm : byStatements(db, nested ? SAVEPOINT : TRANSACTION);
  return new OrmTransactions(adapter, {
    interrupt: () => Promise.resolve(), // nothing aborts an attempt here
    disconnect: () => Promise.resolve(),
    async hasCommitted(xact) {
      const query = sql`select pg_xact_status(${xact}::xid8) as status`;
      return nested || (await selectOne<{ status: string }>(on, query)).status === "committed";
    },
  });
}

async function isInTransaction(db: Queryable): Promise<boolean> {
  await selectOne(db, sql`select set_config('escapement.in_transaction', 'on', true)`);
  const query = sql`select current_setting('escapement.in_transaction', true) as setting`;
  return (await selectOne<{ setting: string | null }>(db, query)).setting === "on";
}

function byStatements(db: Database, statements: typeof TRANSACTION): Adapter<unknown> {
  const on = queryable(db);
  const run = async (all: string[]) => {
    for (const statement of all) await on.query(statement, []);
  };
  return {
    query: (text, values) => on.query(text, values),
    async transact(work) {
      await run(statements.begin);
      try {
        if (adapterOf(db)) {
          await withoutEnd(db, () => work(db, on));
        } else {
          const loan = new Loan(db as pg.ClientBase);
          await loan.during(() => work(loan.client, on));
        }
        await run(statements.commit);
      } catch (error) {
        await run(statements.rollback).catch(ignore);
        throw error;
      }
    },
  };
}
