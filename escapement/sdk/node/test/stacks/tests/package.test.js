import { expect, onTestFinished, test } from "vitest";
import { createDatabase, node } from "./fixture.js";

async function succeeds(args, env) {
  const program = node(args, env);
  expect(await program.ended, program.output).toBe(0);
  return program.output;
}

test("it works in Jest with its defaults", async () => {
  const db = await createDatabase({ ledger: false });
  onTestFinished(db.close);
  const jest = ["node_modules/jest/bin/jest.js", "--config=commonjs/package.json"];
  expect(await succeeds(jest, { DATABASE_URL: db.url })).toContain("2 passed");
});

test("import and require give the same classes", async () => {
  const script = `
    import { PermanentError } from "escapement";
    import { install } from "escapement/testing";
    const require = (await import("node:module")).createRequire(import.meta.url);
    console.log(require("escapement").PermanentError === PermanentError,
      require("escapement/testing").install === install);`;
  expect(await succeeds(["--input-type=module", "--eval", script])).toMatch(/true.* .*true/);
});

const STRICT = ["--noEmit", "--strict", "--target", "es2022", "--types", "node"];

// Only TypeScript 5 still ignores "exports" with the module setting commonjs.
test.each([
  ["typescript-5", "--module commonjs --skipLibCheck"],
  ["typescript", "--module node16"],
  ["typescript", "--module nodenext --skipLibCheck"],
  ["typescript", "--module esnext --moduleResolution bundler --skipLibCheck"],
])("its types work in %s with %s", async (compiler, options) => {
  const tsc = [`node_modules/${compiler}/bin/tsc`, ...STRICT, ...options.split(" ")];
  if (compiler === "typescript") tsc.push("--ignoreConfig");
  expect(await succeeds([...tsc, "commonjs/plain.ts"])).toBe("");
});

test("handlers have the types of their ORM and of Zod", async () => {
  const options =
    "--module nodenext --exactOptionalPropertyTypes --skipLibCheck --allowJs --allowImportingTsExtensions";
  const tsc = ["node_modules/typescript/bin/tsc", "--ignoreConfig", ...STRICT];
  expect(await succeeds([...tsc, ...options.split(" "), "types/orms.ts"])).toBe("");
});
