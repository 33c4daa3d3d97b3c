import { inspect } from "node:util";
import { PermanentError, Snooze } from "./task.js";

/** The arguments of worker_fail(), and what has caused them. */
export interface Failure {
  error?: string;
  snoozeMs?: number;
  permanent?: boolean;
  thrown?: unknown;
}

/** How far an attempt has come. "finish" includes the commit. */
export type Stage = "intercept" | "begin" | "handler" | "finish" | "done";

export const RELEASE: Failure = { snoozeMs: 0 };
export const KEEP_TRANSACTION =
  "a handler must not end its transaction; remove its commit or rollback, and nest with savepoints";

const POSTPONE_MS = 1000;
const [NO_TOKEN, TOO_LARGE, GAVE_WAY] = ["22023", "54000", "ES004"];
const MAX_CAUSES = 10;
const MAX_TEXT = 6000;
const MAX_SUMMARY = 300;

interface Thrown {
  cause?: unknown;
  errors?: unknown;
  code?: unknown;
  message?: unknown;
  // Prisma's names
  meta?: { driverAdapterError?: unknown };
  originalCode?: unknown;
  originalMessage?: unknown;
}

/** With `blameless`, the server is at fault, so the task keeps its try. */
export function failureOf(thrown: unknown, stage: Stage, blameless: boolean): Failure {
  const verdict = causes(thrown).find(
    (one) => one instanceof Snooze || one instanceof PermanentError,
  );
  if (verdict instanceof Snooze) return { snoozeMs: verdict.delayMs };
  const code = stage === "finish" ? sqlstate(thrown) : undefined;
  const error = code === NO_TOKEN ? KEEP_TRANSACTION : describe(thrown);
  if (verdict || code === NO_TOKEN || code === TOO_LARGE) return { error, thrown, permanent: true };
  const postponed = blameless || stage === "begin" || code === GAVE_WAY;
  return { error, thrown, snoozeMs: postponed ? POSTPONE_MS : undefined };
}

/** The innermost code, because ORMs wrap the driver's error in one with their own. */
export function sqlstate(thrown: unknown): string | undefined {
  return (causes(thrown) as (Thrown | null)[])
    .map((one) => one?.originalCode ?? one?.code)
    .findLast((code): code is string => typeof code === "string" && /^[\dA-Z]{5}$/.test(code));
}

/** An error and its causes, from the outside. With `members`, also those of an AggregateError. */
function causes(thrown: unknown, members = false): unknown[] {
  const found: unknown[] = [];
  const add = (one: Thrown | undefined) => {
    if (found.length >= MAX_CAUSES || found.includes(one)) return;
    found.push(one);
    const errors = members && Array.isArray(one?.errors) ? (one.errors as unknown[]) : [];
    for (const next of [one?.cause ?? one?.meta?.driverAdapterError, ...errors]) {
      if (next != null) add(next);
    }
  };
  try {
    add(thrown as Thrown);
  } catch {
    // Anything can be thrown, even an object whose getters throw.
  }
  return found;
}

/** Lists show only the first line, so that also has the root cause. */
export function describe(thrown: unknown): string {
  try {
    const all = causes(thrown, true);
    const share = Math.floor(MAX_TEXT / all.length);
    const texts = all.map((one) => details(one, share));
    if (all.length > 1) {
      const last = causes(thrown).at(-1) as Thrown;
      const member: unknown = Array.isArray(last.errors) ? last.errors[0] : undefined;
      const root = firstLine(headline(member ?? last));
      texts[0] = texts[0]!.replace(/.*/, (line) => `${firstLine(line)} (caused by ${root})`);
    }
    // PostgreSQL's text has no NUL.
    return texts.join("\nCaused by: ").replaceAll("\0", "\ufffd");
  } catch {
    return "the handler threw a value that can't be shown";
  }
}

/** A long message leaves room for the stack. */
function details(thrown: unknown, length: number): string {
  if (!isError(thrown)) return inspect(thrown).slice(0, length);
  const frames = String(thrown.stack).match(/\n +at .*/g) ?? [];
  return (headline(thrown).slice(0, (length * 2) / 3) + frames.join("")).slice(0, length);
}

function headline(thrown: unknown): string {
  if (isError(thrown)) return `${thrown.name}: ${String(thrown.message).trim()}`;
  const message = (thrown as Thrown).originalMessage ?? (thrown as Thrown).message;
  return typeof message === "string" ? message : inspect(thrown, { breakLength: Infinity });
}

function firstLine(text: string): string {
  return text.split("\n", 1)[0]!.slice(0, MAX_SUMMARY);
}

/** In Jest, Node's own errors are of another realm. Old libraries only inherit from Error. */
function isError(thrown: unknown): thrown is Error {
  return Error.isError(thrown) || thrown instanceof Error;
}
