// The ORMs behind one interface, so that the same tests run with each.
import { PrismaPg } from "@prisma/adapter-pg";
import postgres from "@prisma/orm-postgres/runtime";
import { drizzle } from "drizzle-orm/node-postgres";
import knex from "knex";
import { CamelCasePlugin, Kysely, ParseJSONResultsPlugin, PostgresDialect, sql } from "kysely";
import pg from "pg";
import { contract } from "../contract.js";
import { PrismaClient } from "../generated/client.ts";
import { note } from "../schema.js";
import { newPool } from "./fixture.js";

const upperCase = (row) =>
  Object.fromEntries(Object.entries(row).map(([key, value]) => [key.toUpperCase(), value]));

export const ORMS = [
  {
    name: "Knex",
    open(url, max = 4) {
      const postProcessResponse = (response) => response.rows?.map(upperCase) ?? response;
      const pool = { min: 0, max };
      const orm = knex({ client: "pg", connection: url, pool, postProcessResponse });
      return { orm, close: () => orm.destroy() };
    },
    transaction: (orm, work) => orm.transaction(work),
    write: (tx, text) => tx("note").insert({ text }),
    run: (tx, text) => tx.raw(text),
  },
  {
    name: "Drizzle",
    open(url, max = 4) {
      const pool = new pg.Pool({ connectionString: url, max });
      return { orm: drizzle(pool), close: () => pool.end() };
    },
    transaction: (orm, work) => orm.transaction(work),
    write: (tx, text) => tx.insert(note).values({ text }),
    run: (tx, text) => tx.execute(text),
  },
  {
    name: "Kysely",
    open(url, max = 4) {
      const dialect = new PostgresDialect({ pool: newPool(url, { max }) });
      const plugins = [new CamelCasePlugin(), new ParseJSONResultsPlugin()];
      const orm = new Kysely({ dialect, plugins });
      return { orm, close: () => orm.destroy() };
    },
    transaction: (orm, work) => orm.transaction().execute(work),
    write: (tx, text) => tx.insertInto("note").values({ text }).execute(),
    run: (tx, text) => sql.raw(text).execute(tx),
  },
  {
    name: "Prisma 7",
    open(url, max = 4) {
      const orm = new PrismaClient({ adapter: new PrismaPg({ connectionString: url, max }) });
      return { orm, close: () => orm.$disconnect() };
    },
    transaction: (orm, work) => orm.$transaction(work, { timeout: 100_000, maxWait: 100_000 }),
    write: (tx, text) => tx.note.create({ data: { text } }),
    run: (tx, text) => tx.$executeRawUnsafe(text),
  },
  {
    name: "Prisma 8",
    open(url, max = 4) {
      const pool = newPool(url, { max });
      const orm = postgres({ contract, pg: pool });
      return { orm, close: () => orm.close().then(() => pool.ending || pool.end()) };
    },
    transaction: (orm, work) => orm.transaction(work),
    write: (tx, text) => tx.orm.public.Note.create({ text }),
    run: (tx, text) => {
      const statement = tx.raw.sql(Object.assign([text], { raw: [text] }));
      return tx.execute(statement.affectedCount().build());
    },
  },
];
