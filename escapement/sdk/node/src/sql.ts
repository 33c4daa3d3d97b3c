// Drivers and ORMs map types differently. So these statements send only text, and select only text.
import type { Queryable } from "./adapter.js";

type Value = string | number | boolean | null | undefined | Sql;

export class Sql {
  constructor(
    private readonly parts: readonly string[],
    private readonly values: Value[],
  ) {}

  /** Appends the parameters. Null is none, because Prisma 8 needs a type for it. */
  render(parameters: string[]): string {
    return this.parts.reduce((text, part, i) => {
      const value = this.values[i - 1];
      if (value instanceof Sql) return text + value.render(parameters) + part;
      return `${text}${value == null ? "null" : `$${parameters.push(String(value))}`}::text${part}`;
    });
  }
}

/** Each value has the type text, unless a cast follows it. */
export function sql(parts: TemplateStringsArray, ...values: Value[]): Sql {
  return new Sql(parts, values);
}

/** The rows as to_json() writes them. Select bytes as base64. */
export async function select<Row>(db: Queryable, query: Sql): Promise<Row[]> {
  const parameters: string[] = [];
  const text = `select to_json(t)::text as json from (${query.render(parameters)}) t`;
  const { rows } = await db.query(text, parameters);
  // An ORM may rename the column.
  return rows.map((row) => JSON.parse(Object.values(row as object)[0] as string) as Row);
}

export async function selectOne<Row>(db: Queryable, query: Sql): Promise<Row> {
  return (await select<Row>(db, query))[0]!;
}

/** The text of an array. */
export function array(elements: readonly (string | null)[]): string {
  const quoted = (one: string | null) =>
    one === null ? "null" : `"${one.replace(/["\\]/g, "\\$&")}"`;
  return `{${elements.map(quoted).join()}}`;
}

export function fromBase64(bytes: string | null): string {
  return Buffer.from(bytes ?? "", "base64").toString();
}
