import type { ClientBase } from "pg";

/** A client of `pg`, whose transaction the call joins, or a pool. */
export interface Queryable {
  query(text: string, values: unknown[]): Promise<{ rows: unknown[] }>;
}

/**
 * Connects an ORM that is not built in. Its `query` gets only strings, as $1, $2 and so on, each
 * once and in order. The rows have one column of text.
 */
export interface Adapter<Transaction> extends Queryable {
  /**
   * Calls `work` in a new transaction at READ COMMITTED, with the handler's object and a Queryable
   * for the same transaction. Commits if `work` resolves, and otherwise rolls back. From then on,
   * the handler's object must refuse statements.
   */
  transact(work: (transaction: Transaction, db: Queryable) => Promise<void>): Promise<unknown>;
}

type Method = (...all: never[]) => unknown;

/** Knex, Drizzle, Kysely or Prisma, or one of their transactions. */
export type Orm =
  | Adapter<unknown>
  | { raw: Method; transaction: Method }
  | { execute: Method; transaction: Method }
  | { withoutPlugins: Method }
  | { $queryRawUnsafe: Method };

/** Where a call is made. It joins the open transaction, if this has one. */
export type Database = Queryable | Orm;

/** What handlers get. */
export type TransactionOf<O> = O extends undefined
  ? ClientBase
  : O extends Adapter<infer T>
    ? T
    : O extends { $transaction(work: (transaction: infer T) => never): unknown }
      ? T
      : O extends { withoutPlugins: Method; transaction(): { execute: infer Execute } }
        ? FirstOfCallback<Execute>
        : O extends { transaction: infer Transact }
          ? FirstOfCallback<Transact>
          : never;

type FirstOfCallback<F> = F extends (work: infer Work, ...others: never[]) => unknown
  ? Work extends (transaction: infer T) => unknown
    ? T
    : never
  : never;
