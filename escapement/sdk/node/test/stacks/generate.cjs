// What `prisma generate` does, without Prisma's large command line and the programs it downloads.
// It is CommonJS because the generator's ES modules don't load.
const { readFileSync } = require("node:fs");
const { getDMMF, PrismaClientTsGenerator } = require("@prisma/client-generator-ts");

const schemaPath = `${__dirname}/schema.prisma`;
const datamodel = readFileSync(schemaPath, "utf8");
getDMMF({ datamodel }).then((dmmf) =>
  new PrismaClientTsGenerator().generate({
    schemaPath,
    datamodel,
    dmmf,
    datasources: [{ name: "db", provider: "postgresql", activeProvider: "postgresql" }],
    generator: {
      name: "client",
      provider: { value: "prisma-client" },
      output: { value: `${__dirname}/generated` },
      config: { importFileExtension: "ts", moduleFormat: "esm" },
      previewFeatures: [],
      binaryTargets: [],
      sourceFilePath: schemaPath,
    },
    version: "",
  }),
);
