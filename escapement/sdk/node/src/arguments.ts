import { inspect } from "node:util";

export type Id = string | number | bigint;

/** Without types, a misspelt `delayMs` would run the task at once. */
export function requireKnown(options: object, known: readonly string[]): void {
  if (Object.prototype.toString.call(options) !== "[object Object]") {
    throw new TypeError(`options are an object with ${known.join(", ")}, not ${shown(options)}`);
  }
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown !== undefined) {
    throw new TypeError(`there is no option ${unknown}; use ${known.join(", ")}`);
  }
}

export function interval(name: string, ms: number | undefined): string | null {
  if (ms === undefined) return null;
  if (!Number.isFinite(ms)) {
    throw new TypeError(`${name} is a number of milliseconds, not ${shown(ms)}`);
  }
  return `${ms.toFixed(3)} milliseconds`;
}

/** The due time or the delay, as text. */
export function due({ at, delayMs }: { at?: Date; delayMs?: number }) {
  if (at !== undefined && delayMs !== undefined) {
    throw new RangeError("give either delayMs or at");
  } else if (at != null && (typeof at.toISOString !== "function" || Number.isNaN(Number(at)))) {
    throw new TypeError(`at is a valid Date, not ${shown(at)}`);
  }
  return { at: at?.toISOString() ?? null, delay: interval("delayMs", delayMs) };
}

export function text(name: string, id: Id): string {
  if (typeof id === "string" ? id === "" : typeof id !== "bigint" && !Number.isSafeInteger(id)) {
    throw new RangeError(`${name} is a string or a whole number, not ${shown(id)}`);
  } else if (typeof id === "string" && id.includes("\0")) {
    throw new RangeError(`${name} has a NUL character, which PostgreSQL can't store; remove it`);
  }
  return String(id);
}

/** Array.isArray would change the type of a readonly array to any[]. */
export function isArray(value: unknown): boolean {
  return Array.isArray(value);
}

export function shown(value: unknown): string {
  return inspect(value, { depth: 0, breakLength: Infinity }).split("\n")[0]!.slice(0, 100);
}
