// LEDGER_URL is a superuser's address of a migrated database, which the tests copy.
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { Tasks, Worker } from "escapement";
import pg from "pg";
import { afterAll, beforeEach, onTestFinished } from "vitest";

export const PROJECT = `${import.meta.dirname}/..`;
export const TABLES = `
  create table customer (name text primary key);
  create table note (id serial primary key, text text not null,
    customer text references customer deferrable initially deferred)`;
const LOGIN = "node_shop";
// Done tasks whose last attempt is not stored yet. The worker does that a little after the commit.
const MARKED = `select id from escapement.task
  where state = 'CLAIMED' and id in (select task_id from escapement.effect)`;

export const unique = (prefix) => `${prefix}_${randomBytes(4).toString("hex")}`;

function urlOf(database, username) {
  const url = new URL(process.env.LEDGER_URL);
  return Object.assign(url, { pathname: database, username: username ?? url.username }).href;
}

export function newPool(url, settings) {
  const pool = new pg.Pool({ connectionString: url, ...settings });
  return pool.on("error", () => {}).on("connect", (client) => client.on("error", () => {}));
}

/** A database with the tables. With a ledger, `url` is an application's login. */
export async function createDatabase({ ledger = true } = {}) {
  const name = unique("node");
  const server = new pg.Client(urlOf("postgres"));
  await server.connect();
  const template = ledger ? new URL(process.env.LEDGER_URL).pathname.slice(1) : "template0";
  await server.query(`create database ${name} template ${template}`);
  const admin = newPool(urlOf(name));
  await admin.query(TABLES);
  if (ledger) {
    // All databases share the login.
    await server.query("select pg_advisory_lock(1)");
    await admin.query(`
      select escapement.setup_application('${LOGIN}', p_application => 'shop');
      grant all on note, customer, note_id_seq to public`);
  }
  await server.end();
  const url = urlOf(name, ledger ? LOGIN : undefined);
  const pool = newPool(url);
  const column = async (text, values) =>
    (await admin.query({ text, values, rowMode: "array" })).rows.map(([value]) => value);
  // It repeats, as a server does: a woken worker may lock a request, and then leave it to ingest.
  const admit = () =>
    until(async () => {
      await admin.query("select escapement.decide_enqueued(null, false, 256)");
      return (await column("select id from escapement.enqueued limit 1")).length === 0;
    });
  return {
    ...{ name, url, pool, admin, column, admit },
    close: () => Promise.all([pool.end(), admin.end()]),
    notes: () => column("select text from note order by id"),
    async outcomes(kind) {
      await until(async () => (await column(MARKED)).length === 0);
      return column(
        `select outcome from escapement.attempt a join escapement.task t on t.id = a.task_id
         where t.kind = $1 order by task_id, number`,
        [kind.name],
      );
    },
    /** Admits requests, as a server would, until the task has one of the states. */
    reaches: (kind, id, ...states) =>
      until(async () => {
        await admit();
        const status = await kind.find(pool, id);
        return states.includes(status?.state) && status;
      }),
  };
}

/** One database for the tests of a file. Each test names its own kinds. */
export async function sharedDatabase(options) {
  const db = await createDatabase(options);
  beforeEach(() => db.admin.query("delete from note; delete from customer").then(() => {}));
  afterAll(db.close);
  return db;
}

export async function until(condition) {
  const deadline = performance.now() + Number(process.env.PATIENCE_MS ?? 90_000);
  for (;;) {
    const answer = await condition();
    if (answer) return answer;
    if (performance.now() > deadline) throw new Error(`still not true: ${condition}`);
    await sleep(20);
  }
}

/** An application that records what it logs. */
export function application(options) {
  const [infos, warnings, errors] = [[], [], []];
  const logger = {
    info: (message) => infos.push(message),
    warn: (message, error) => (warnings.push(message), errors.push(error)),
  };
  const tasks = new Tasks("shop", { logger, ...options });
  const kind = (settings) => tasks.kind(unique("job"), { backoffMs: 1, ...settings });
  return { tasks, kind, infos, warnings, errors };
}

/** Returns when the worker has declared its kinds. It stops with the test. */
export async function startWorker(app, database, options) {
  const controller = new AbortController();
  const worker = new Worker(app.tasks, database, { pollIntervalMs: 20, graceMs: 0, ...options });
  const before = app.infos.length;
  const running = worker.run(controller.signal);
  const stop = () => (controller.abort(), running);
  onTestFinished(() => stop().catch(() => {}));
  const hasStarted = () => app.infos.slice(before).some((line) => line.includes(" runs "));
  await Promise.race([running, until(hasStarted)]);
  return { worker, stop };
}

/** Another Node process, which ends with the test at the latest. */
export function node(args, env, onFinished = onTestFinished) {
  const child = spawn(process.execPath, args, { cwd: PROJECT, env: { ...process.env, ...env } });
  const program = { output: "", kill: (signal) => child.kill(signal) };
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (text) => (program.output += text));
  }
  program.ended = once(child, "close").then(([code, signal]) => (program.end = signal ?? code));
  program.prints = (text) =>
    until(() => {
      if (program.output.includes(text)) return true;
      if ("end" in program) throw new Error(`it has ended with ${program.end}: ${program.output}`);
    });
  onFinished(() => void child.kill("SIGKILL"));
  return program;
}
