import { expect, test } from "vitest";
import { application, createDatabase, node, unique, until } from "./fixture.js";

/** A program with a worker, in a database of its own. */
async function start({ onTestFinished }, main) {
  const db = await createDatabase();
  onTestFinished(db.close);
  const name = unique("job");
  const script = `
    import { Tasks, Worker } from "escapement";
    import express from "express";
    const tasks = new Tasks("shop");
    tasks.kind("${name}").handle(() => console.log("handled"));
    const run = () => new Worker(tasks, "${db.url}", { pollIntervalMs: 20 }).run();
    const listen = () => express().listen(0, "127.0.0.1");
    ${main}`;
  const program = node(["--input-type=module", "--eval", script], {}, onTestFinished);
  await program.prints(" runs ");
  return { db, program, job: application().tasks.kind(name) };
}

test.concurrent("pure workers stop, the code after them runs, and it exits with 0", async (t) => {
  const { program } = await start(t, `await Promise.all([run(), run()]); console.log("after");`);
  program.kill("SIGINT");
  expect(await program.ended).toBe(0);
  expect(program.output).toContain("after");
});

test.concurrent("Express does not live on without its workers", async (t) => {
  const main = `listen(); await Promise.all([run(), run()]); console.log("after");`;
  const { program } = await start(t, main);
  program.kill("SIGTERM");
  expect(await program.ended).toBe("SIGTERM");
  expect(program.output).toContain("after");
});

test.concurrent("nor does it with the package signal-exit", async (t) => {
  const main = `(await import("signal-exit")).onExit(() => {}); listen(); await run();`;
  const { program } = await start(t, main);
  program.kill("SIGTERM");
  expect(await program.ended).toBe("SIGTERM");
});

test.concurrent("nor if the signal has no effect, as in a container", async (t) => {
  const { program } = await start(t, `process.kill = () => {}; listen(); await run();`);
  program.kill("SIGTERM");
  expect(await program.ended).toBe(143);
});

test.concurrent("a program without a server has time to clean up", async (t) => {
  const { program } = await start(t, `await run(); setTimeout(process.exit, 5500, 7);`);
  program.kill("SIGTERM");
  expect(await program.ended).toBe(7);
});

test.concurrent("a host with its own listener decides when it ends", async (t) => {
  const main = `process.once("SIGTERM", () => {}); listen(); await run(); setTimeout(process.exit, 5500, 7);`;
  const { program } = await start(t, main);
  program.kill("SIGTERM");
  expect(await program.ended).toBe(7);
});

test.concurrent("after SIGTERM during a claim's commit, nothing stays leased", async (t) => {
  const { db, program, job } = await start(t, "await run();");
  const gate = await db.admin.connect();
  await gate.query(`
    select pg_advisory_lock(7);
    create function public.wait() returns trigger language plpgsql
      as $$ begin perform pg_advisory_xact_lock(7); return null; end $$;
    create constraint trigger wait after update on escapement.task initially deferred for each row
      when (old.attempt = 0 and new.attempt = 1) execute function public.wait()`);
  await job.schedule(db.pool, {}, { id: 1, delayMs: 100 });
  await db.admit();
  const waiting = "select pid from pg_stat_activity where datname = $1 and wait_event = 'advisory'";
  await until(async () => (await db.column(waiting, [db.name])).length);
  program.kill("SIGTERM");
  await program.prints("is stopping");
  gate.release(true);
  expect(await program.ended).toBe(0);
  expect(program.output).not.toContain("handled");
  expect(await db.outcomes(job)).toEqual(["RELEASED"]);
  expect((await job.find(db.pool, 1)).state).toBe("SCHEDULED");
});
