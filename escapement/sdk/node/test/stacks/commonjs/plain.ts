// Compiles with each module setting. The first half is written against the released library.
import { type Handler, type Kind, type KindOptions, Tasks, Worker } from "escapement";
import { advance, makeTask } from "escapement/testing";
import type { ClientBase, Pool } from "pg";

declare const pool: Pool;
const tasks: Tasks = new Tasks("shop");
const options: KindOptions = { maxAttempts: 1 };

interface Order {
  ids: readonly number[];
  pair: [string, number];
  note?: string | null;
  parts: Order[];
  extra: Record<string, unknown>;
}
const order: Kind<Order, number> = tasks.kind<Order, number>("order", options);
order.handle(async (task, client: ClientBase) => (await client.query(""), task.data.pair[1]));
export const total: Promise<number> = order.wait(pool, 1, 1000);

export function register<Data, Result>(handler: Handler<Data, Result>): Kind<Data, Result> {
  return tasks.kind<Data, Result>("generic").handle(handler);
}

export function wrap<Data extends object>(handler: Handler<{ value: Data }, void>) {
  return tasks.kind<{ value: Data }, void>("wrapped").handle(handler);
}

type Json = string | number | boolean | null | Json[] | { [key: string]: Json };
export const json: Kind<Json, Json> = tasks.kind<Json, Json>("json");

const dated = tasks.kind<{ when: Date }, Date>("dated", options);
void dated.schedule(pool, { when: new Date() });
dated.handle((task) => new Date(task.data.when));
export const all: Kind<any, any>[] = [order, dated];
void new Worker(tasks, "", { kinds: [order, dated, "generic"] });

// @ts-expect-error: a Date arrives as a string
dated.handle((task) => new Date(task.data.when.getTime()));
// @ts-expect-error: so does a result
void dated.wait(pool, 1, 1000).then((result) => result.getTime());
// @ts-expect-error: JSON loses a Map
void tasks.kind<{ map: Map<string, number> }>("map").schedule(pool, { map: new Map() });

const coded = tasks.kind("coded", {
  data: { encode: (ids: Set<number>) => [...ids], decode: (ids: number[]) => new Set(ids) },
});
export const size: number = makeTask(coded, new Set([1])).data.size;
// @ts-expect-error: the codec types the calls
void coded.schedule(pool, [1]);
void advance(tasks, pool, 1000);
