// The program that WorkerConformance drives. Python's conformance.py does the same.
import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { PermanentError, Snooze, Tasks, Worker } from "escapement";
import pg from "pg";

const url = process.argv[2];
const settings = JSON.parse(process.argv[3]);
const internal = (file) => import(new URL(file, import.meta.resolve("escapement")));
if (settings.heartbeat) {
  const ms = settings.heartbeat * 1000;
  Object.assign((await internal("listener.js")).LISTENER, { heartbeatMs: ms, timeoutMs: 4 * ms });
  (await internal("waiter.js")).WAITER.idleMs = ms;
}
if (settings.poll) {
  const ms = settings.poll * 1000;
  Object.assign((await internal("waiter.js")).WAITER, { firstPauseMs: ms, longestPauseMs: ms });
}

const tasks = new Tasks("Shop App");
const job = tasks.kind("job", {
  leaseMs: settings.lease * 1000,
  timeoutMs: settings.timeout * 1000,
  backoffMs: 10,
  maxAttempts: 9,
  concurrency: 50,
  rate: { count: 1000, perMs: 1000 },
  key: "ORDERED",
  publishResult: true,
});

let worker;
job.handle(async (task, client) => {
  const { n, action } = task.data;
  await client.query("update account set runs = runs + 1 where n = $1", [n]);
  await client.query("insert into effect values ($1, $2)", [n, task.attempt]);
  const acts = !existsSync(`ran-${n}`) || action === "until stopped";
  writeFileSync(`ran-${n}`, "");
  console.log(`started ${n}/${task.attempt}`);
  switch (acts && action) {
    case "hold":
    case "seem fast and hold":
      worker.finished += action === "hold" ? 0 : 10_000;
      while (!existsSync("gate")) await sleep(10, null, { ref: false });
      break;
    case "until stopped":
      if (!task.signal.aborted) await once(task.signal, "abort");
      console.log(`stopped ${n}`);
      break;
    case "throw":
      throw new Error("no stock \0\ud800" + "x".repeat(100_000));
    case "permanent":
      throw new PermanentError("never");
    case "snooze":
      throw new Snooze(10);
    case "swallow":
      await client.query("select 1 / 0").catch(() => console.log("swallowed"));
      break;
    case "commit":
      await client.query("COMMIT");
      break;
    case "rollback":
      await client.query("select 1; rollback");
      break;
    case "become read-only":
      await client.query("set default_transaction_read_only = on");
      break;
    case "only read":
      await client.query("set transaction read only");
      break;
    case "snooze without a number":
      throw new Snooze("5000");
    case "large":
      return "x".repeat(262_144);
    case "unwritable":
      return 1n;
    case "late":
      void sleep(1)
        .then(() => client.query("insert into effect values (0, 0)"))
        .catch((error) => console.log(error.message));
  }
  return { n, text: "'é\\" };
});

async function answer(client, command, id, argument, { delay, ...options } = {}) {
  switch (command) {
    case "schedule":
      options = { id, delayMs: delay && delay * 1000, ...options };
      return Object.values(await job.schedule(client, argument, options));
    case "cancel":
      return job.cancel(client, id);
    case "find": {
      const status = await job.find(client, id);
      return status && [status.state, status.result, status.failure];
    }
    case "wait":
      return job.wait(client, id, argument * 1000);
    case "wait for each": {
      const pool = new pg.Pool({ connectionString: url, max: 1 });
      const ended = (one) => job.wait(pool, one, 3_600_000).catch(() => console.log(one));
      await Promise.all(id.map(ended));
      return pool.end();
    }
    case "channels":
      return (await client.query("select pg_listening_channels()")).rowCount;
    case "hold":
      while (!existsSync("gate")) await sleep(10);
      return;
    case "declare":
      return (await job.declare(client)).queues;
  }
  await client.query(command);
}

if (settings.calls) {
  const client = new pg.Client(url);
  await client.connect();
  for (const call of settings.calls) {
    console.log(JSON.stringify((await answer(client, ...call).catch(String)) ?? null));
  }
  await client.end();
} else {
  const logger = { info: console.error, warn: console.error };
  const { concurrency, grace, poll = 0.25, direct: directUrl } = settings;
  const times = { graceMs: grace * 1000, pollIntervalMs: poll * 1000 };
  worker = new Worker(tasks, url, { concurrency, ...times, directUrl, logger });
  await worker.run();
}
