// The sides in Node.js of bench latency. The arguments are "URL SIDE"; LatencyProgram describes the
// lines that it reads and prints.
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";

const [url, side] = process.argv.slice(1);
const since = new Map();
const micros = [];

function measure(job) {
  micros.push(Math.round(1000 * (performance.now() - since.get(job))));
  since.delete(job);
}

async function handle({ job, millis }) {
  if (millis === 0) return measure(job);
  await sleep(millis);
  since.set(job, performance.now());
}

async function graphileWorker() {
  const { run, Logger } = await import("graphile-worker");
  // Its default logger prints a line for each job.
  const logger = new Logger(() => (level, line) => level === "error" && console.error(line));
  await run({ connectionString: url, taskList: { bench: handle }, logger });
  return {
    schedule: (db, data) => db.query("select graphile_worker.add_job('bench', $1)", [data]),
  };
}

async function escapement() {
  const { Tasks, Worker } = await import("escapement");
  const tasks = new Tasks("bench");
  const kind = tasks.kind("bench.latency").handle((task) => handle(task.data));
  await kind.declare(pool);
  void new Worker(tasks, url, { logger: { info() {}, warn: console.error } }).run();
  return {
    schedule: (db, data) => kind.schedule(db, data, { id: data.job }),
    wait: (job) => kind.wait(pool, job, 60_000),
  };
}

const pool = new pg.Pool({ connectionString: url, idleTimeoutMillis: 0 });
const queue = await (side === "node" ? escapement() : graphileWorker());
const client = await pool.connect();
console.log(`${side} runs;`);

for await (const line of createInterface(process.stdin)) {
  const [command, ...rest] = line.split(" ");
  const [job, millis] = rest.map(Number);
  if (command === "report") {
    console.log(["measured:", ...micros.splice(0)].join(" "));
    continue;
  }
  await client.query("begin");
  await queue.schedule(client, { job, millis });
  since.set(job, performance.now());
  await client.query("commit");
  if (millis > 0) {
    await queue.wait(job);
    measure(job);
  }
}
process.exit();
