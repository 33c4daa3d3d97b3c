// Each handler has its ORM's transaction type. An expected error shows that the type is not `any`.
import type postgres from "@prisma/orm-postgres/runtime";
import type { NodePgDatabase } from "drizzle-orm/node-postgres";
import { type Adapter, Tasks, Worker } from "escapement";
import { advance } from "escapement/testing";
import type { Knex } from "knex";
import type { Kysely, Transaction } from "kysely";
import { z } from "zod";
import type { contract } from "../contract.js";
import type { PrismaClient } from "../generated/client.ts";
import { note } from "../schema.js";

declare const knex: Knex;
const tasks = new Tasks("shop", { orm: knex });
const job = tasks.kind("job").handle(async (_, trx) => {
  await job.schedule(trx satisfies Knex.Transaction, {});
  // @ts-expect-error
  trx.missing();
});
void [new Worker(tasks, ""), advance(tasks, knex)];
void [tasks.list(knex, { kind: undefined }), job.schedule(knex, {}, { delayMs: undefined })];

declare const drizzle: NodePgDatabase;
new Tasks("shop", { orm: drizzle }).kind("job").handle(async (_, tx) => {
  await job.schedule(tx, await tx.insert(note).values({ text: "" }));
  // @ts-expect-error
  tx.insert(note).values({ text: 1 });
});

type Tables = { note: { text: string } };
declare const kysely: Kysely<Tables>;
new Tasks("shop", { orm: kysely }).kind("job").handle(async (_, trx) => {
  await job.schedule(trx satisfies Transaction<Tables>, {});
  // @ts-expect-error
  trx.insertInto("missing");
});

declare const prisma7: PrismaClient;
new Tasks("shop", { orm: prisma7 }).kind("job").handle(async (_, tx) => {
  await job.schedule(tx, await tx.note.create({ data: { text: "" } }));
  // @ts-expect-error
  tx.$disconnect();
});

declare const prisma8: ReturnType<typeof postgres<typeof contract>>;
new Tasks("shop", { orm: prisma8 }).kind("job").handle(async (_, tx) => {
  await job.schedule(tx, await tx.orm.public.Note.create({ text: "" }));
  // @ts-expect-error
  tx.close();
});

declare const adapter: Adapter<{ own: number }>;
new Tasks("shop", { orm: adapter }).kind("job").handle((_, tx) => tx.own.toFixed());

const data = z.object({ when: z.coerce.date(), text: z.string().transform((text) => text.length) });
const typed = tasks.kind("typed", { data, result: z.number() });
typed.handle((task) => task.data.when.getTime() + task.data.text);
void tasks.list(knex, { kind: typed }).then((page) => page.tasks[0]?.data?.when.getTime());
// @ts-expect-error
typed.handle(() => "no number");
// @ts-expect-error
void typed.schedule(knex, { when: "soon", text: 1 });
tasks.kind<{ when: Date }>("named", { data }).handle((task) => task.data.when.getTime());
