// Runs the blocks of docs/guides/node.md as they are written.
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { createDatabase, node, PROJECT, until } from "./fixture.js";

const GUIDE = readFileSync(
  process.env.GUIDE ?? resolve(PROJECT, "../../../../../docs/guides/node.md"),
  "utf8",
);
const ORMS = GUIDE.match(/(?<=^### ).*/gm);
const MAIL = `
  let calls = 0;
  export async function send() {
    if (++calls <= 2) throw new Error("the mail server is down");
  }`;

const SENTRY = `
  export const reported = [];
  const Sentry = { captureException: (error) => reported.push(error.message) };
`;

const block = (heading) => /```js\n([^]*?)```/.exec(GUIDE.split(`# ${heading}\n`)[1])[1];

function project({ onTestFinished }, files) {
  const directory = mkdtempSync(join(tmpdir(), "guide"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const name of ["package.json", "node_modules", "generated", "schema.js", "contract.js"]) {
    symlinkSync(join(PROJECT, name), join(directory, name));
  }
  for (const [name, text] of Object.entries({ "mail.js": MAIL, ...files })) {
    writeFileSync(join(directory, name), text);
  }
  return directory;
}

test("it has a recipe for each ORM, and no block that these tests don't run", () => {
  expect(ORMS).toEqual(["Knex", "Drizzle", "Kysely", "Prisma 7", "Prisma 8"]);
  expect(GUIDE.match(/```js/g)).toHaveLength(ORMS.length + 4);
});

test.concurrent.for(ORMS)("with %s and Express, two failures leave one row", async (orm, t) => {
  const db = await createDatabase();
  t.onTestFinished(db.close);
  const files = { "shop.js": block(orm), "server.js": block("Share a process with Express") };
  const directory = project(t, files);
  const socketPath = join(directory, "http");
  const env = { DATABASE_URL: db.url, PORT: socketPath };
  const server = node([join(directory, "server.js")], env, t.onTestFinished);
  await server.prints(" runs greet");
  const listeners =
    "select pid from pg_stat_activity where datname = $1 and application_name ~ 'listener'";
  await until(async () => (await db.column(listeners, [db.name])).length);
  await db.admin.query(`select pg_terminate_backend(pid, 60000) from pg_stat_activity
    where datname = current_database() and usename <> current_user`);
  await server.prints("polls until it can listen");

  const post = request({ socketPath, method: "POST", path: "/customers/Ada", agent: false });
  const [response] = await once(post.end(), "response");
  expect(response.resume().statusCode).toBe(201);
  await until(async () => (await db.admit(), await db.notes()).length);
  server.kill("SIGTERM");
  expect(await server.ended).toBe(0);
  expect(await db.notes()).toEqual(["Greeted Ada"]);
  expect(await db.outcomes({ name: "greet" })).toEqual(["FAILED", "FAILED", "COMPLETED"]);
});

test.concurrent("its test and its codec pass in Vitest without settings", async (t) => {
  const db = await createDatabase({ ledger: false });
  t.onTestFinished(db.close);
  const directory = project(t, {
    "shop.js": block("Knex") + block("Type the payloads") + SENTRY + block("Report errors"),
    "shop.test.js": `${block("Test without a server")}
      test("a Date arrives", async () => {
        const { remind, reported } = await import("./shop.js");
        await remind.schedule(db, { name: "Ada", when: new Date(0) }, { id: 1 });
        await advance(tasks, db);
        expect((await remind.find(db, 1)).result).toBe(1970);
        expect(reported).toEqual(["the mail server is down", "the mail server is down"]);
      });`,
  });
  // Only the timeouts differ, because CI is busy.
  const options = ["--root", directory, "--testTimeout=90000", "--hookTimeout=90000"];
  const env = { DATABASE_URL: db.url, NO_COLOR: "1" };
  const vitest = node(["node_modules/vitest/vitest.mjs", "run", ...options], env, t.onTestFinished);
  expect(await vitest.ended, vitest.output).toBe(0);
  expect(vitest.output).toContain("2 passed");
  expect(await db.notes()).toEqual(["Greeted Ada"]);
});
