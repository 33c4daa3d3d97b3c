import { defineContract, postgres18, postgresDriver } from "@prisma/orm-postgres/contract-builder";

export const contract = defineContract(
  { requiredCapabilities: [...postgres18, ...postgresDriver] },
  ({ field, model, type }) => ({
    models: {
      Note: model("Note", { fields: { text: field.column(type.String()).id() } }).sql({
        table: "note",
      }),
      Customer: model("Customer", { fields: { name: field.column(type.String()).id() } }).sql({
        table: "customer",
      }),
    },
  }),
);
