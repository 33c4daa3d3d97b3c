// The sides in Node.js: "URL load JOBS BYTES" creates the due jobs of pg-boss, and
// "URL SIDE BATCH CONCURRENCY" runs a side.
import pg from "pg";

const [url, command, ...rest] = process.argv.slice(1);
const numbers = rest.map(Number);
const INSERT = "insert into public.effect (job) values ($1)";

// The same data as in application.sql.
function data(job, bytes) {
  const frame = JSON.stringify({ job, text: "" }).length;
  return { job, text: "x".repeat(Math.max(0, bytes - frame)) };
}

async function load(boss, jobs, bytes) {
  await boss.createQueue("bench");
  for (let done = 0; done < jobs; done += 1000) {
    const length = Math.min(jobs - done, 1000);
    const batch = Array.from({ length }, (_, i) => ({ data: data(done + i + 1, bytes) }));
    await boss.insert("bench", batch);
  }
}

async function completeBatches(boss, pool, batchSize) {
  for (;;) {
    const jobs = await boss.fetch("bench", { batchSize });
    if (jobs.length === 0) return;
    const all = jobs.map(({ data }) => data.job);
    await pool.query("insert into public.effect (job) select unnest($1::bigint[])", [all]);
    await boss.complete("bench", jobs); // with its fence: only this attempt
  }
}

// It fetches in batches, as the Node worker does. pg-boss's own transactional worker fetches each
// job alone unless a batch shares the transaction.
async function completeEach(boss, pool, batchSize) {
  const client = await pool.connect();
  const db = { executeSql: (text, values) => client.query(text, values) };
  for (;;) {
    const jobs = await boss.fetch("bench", { batchSize });
    if (jobs.length === 0) return;
    for (const job of jobs) {
      await client.query("begin");
      await client.query(INSERT, [job.data.job]);
      await boss.complete("bench", [job], null, { db });
      await client.query("commit");
    }
  }
}

if (command === "node") {
  const { Tasks, Worker } = await import("escapement");
  const tasks = new Tasks("bench");
  tasks.kind("bench.transactional").handle(async (task, client) => {
    await client.query(INSERT, [task.data.job]);
  });
  const logger = { info() {}, warn: (line) => line.includes("differs") || console.error(line) };
  await new Worker(tasks, url, { concurrency: numbers[1], logger }).run();
} else {
  const { PgBoss } = await import("pg-boss");
  const boss = new PgBoss({ connectionString: url, schedule: false, supervise: false });
  boss.on("error", console.error);
  await boss.start();
  if (command === "load") {
    await load(boss, ...numbers);
  } else {
    // Batches are taken in two loops, as a dispatcher does.
    const [work, loops] = command === "pg-boss" ? [completeBatches, 2] : [completeEach, numbers[1]];
    const pool = new pg.Pool({ connectionString: url, max: loops });
    const batchSize = command === "pg-boss" ? numbers[0] : 100;
    await Promise.all(Array.from({ length: loops }, () => work(boss, pool, batchSize)));
    // The benchmark reads the CPU time of this process and its sessions, and then ends it.
    await new Promise((resolve) => setTimeout(resolve, 60_000));
  }
}
process.exit();
