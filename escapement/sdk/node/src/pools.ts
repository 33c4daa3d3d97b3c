import pg from "pg";
import { ignore } from "./loan.js";
import { adapterOf } from "./orms.js";

export function configOf(database: string | pg.PoolConfig): pg.PoolConfig {
  const config = typeof database === "string" ? { connectionString: database } : database;
  if (typeof config !== "object" || !config || "query" in config || adapterOf(config)) {
    throw new TypeError(
      "a worker opens its own connections; pass a URL or a pool's settings, not a pool, client or ORM",
    );
  } else if (config.connectionString?.startsWith("jdbc:")) {
    throw new RangeError("remove jdbc: from the address: postgresql://USER@HOST:PORT/DATABASE");
  }
  return config;
}

export function newPool(config: pg.PoolConfig): pg.Pool {
  const pool = new pg.Pool({
    fallback_application_name: "escapement-worker",
    connectionTimeoutMillis: 10_000,
    keepAlive: true,
    keepAliveInitialDelayMillis: 10_000,
    ...config,
  });
  // Without listeners, a lost connection would end the process. Its next query fails instead.
  return pool.on("error", ignore).on("connect", (client) => client.on("error", ignore));
}
