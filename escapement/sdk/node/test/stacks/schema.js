import { pgTable, serial, text } from "drizzle-orm/pg-core";

export const note = pgTable("note", { id: serial().primaryKey(), text: text().notNull() });
export const customer = pgTable("customer", { name: text().primaryKey() });
