// Prints the public API of the package in a project. A compatible change keeps every line.
import { existsSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";

const entries = ["index", "testing"]
  .map((name) => join(process.argv[2], `node_modules/escapement/dist/${name}.d.ts`))
  .filter(existsSync);
const program = ts.createProgram(entries, { strict: true, noLib: true, types: [] });
const checker = program.getTypeChecker();
const modules = entries.map((file) => checker.getSymbolAtLocation(program.getSourceFile(file)));
const madeByUsers = /(Options|Logger|Queryable|Adapter)$/;

function parameters(name, signature) {
  signature.parameters.forEach((_, position) => console.log(`${name} takes argument ${position}`));
  const required = signature.parameters.filter((one) => !one.questionToken);
  console.log(`${name} requires ${required.length} arguments`);
}

for (const exported of modules.flatMap((module) => checker.getExportsOfModule(module))) {
  const { name } = exported;
  console.log(name);
  if (!exported.declarations.some(ts.isTypeOnlyExportDeclaration)) {
    console.log(`${name} is a value`);
  }
  const isAlias = exported.flags & ts.SymbolFlags.Alias;
  for (const declaration of (isAlias ? checker.getAliasedSymbol(exported) : exported)
    .declarations) {
    if (declaration.parameters) parameters(name, declaration);
    for (const choice of declaration.type?.types ?? []) {
      console.log(`${name} may be ${choice.getText()}`);
    }
    for (const clause of declaration.heritageClauses ?? []) {
      clause.types.forEach((base) => console.log(`${name} is ${base.getText()}`));
    }
    if (declaration.type?.parameters) {
      console.log(`${name} gets (${declaration.type.parameters.map((one) => one.name.getText())})`);
    }
    if (madeByUsers.test(name)) {
      const required = declaration.members.filter((one) => !one.questionToken);
      console.log(`${name} requires (${required.map((one) => one.name.getText())})`);
    }
    for (const member of declaration.members ?? []) {
      if (!(ts.getCombinedModifierFlags(member) & ts.ModifierFlags.Private)) {
        const path = `${name}.${member.name?.getText() ?? "constructor"}`;
        console.log(path + (member.questionToken ? "?" : ""));
        if (member.parameters) parameters(path, member);
      }
    }
  }
}
