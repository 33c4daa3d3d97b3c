import type { Adapter, Database, Orm, TransactionOf } from "./adapter.js";
import { isArray, requireKnown, shown } from "./arguments.js";
import type { AsJson } from "./codec.js";
import type { Codecs, KindOptions } from "./kind-options.js";
import { type AnyKind, Kind } from "./kind.js";
import { list, type ListOptions, type TaskPage } from "./listing.js";
import { Log, type Logger } from "./log.js";
import { adapterOf, queryable } from "./orms.js";
import { Scheduling, type TaskRequest } from "./scheduling.js";
import type { Scheduled } from "./status.js";
import type { Interceptor } from "./task.js";

export interface TasksOptions<O = undefined> {
  /** Handlers get a transaction of this ORM, instead of a client of `pg`. */
  orm?: O;
  /** Gets the warnings of calls, and is the default of workers. The console by default. */
  logger?: Logger;
}

// eslint-disable-next-line @typescript-eslint/no-explicit-any -- handlers make the type invariant
export type AnyTasks = Tasks<any>;

/** An application. Its name gives it a source and a queue, as in Java. */
export class Tasks<O extends Orm | undefined = undefined> {
  readonly source: string;
  /** @internal */
  readonly kinds = new Map<string, AnyKind>();
  /** @internal */
  readonly interceptors: Interceptor[] = [];
  /** @internal */
  readonly adapter?: Adapter<unknown>;
  /** @internal */
  readonly log: Log;

  constructor(application: string, options: TasksOptions<O> = {}) {
    const name = application.replace(/[^A-Za-z0-9_-]+/g, "-").replace(/^[_-]+|-+$/g, "");
    if (name.length === 0 || name.length > 100) {
      throw new RangeError("an application's name needs 1 to 100 letters from a to z, or digits");
    }
    requireKnown(options, ["orm", "logger"]);
    this.source = `/${name.toLowerCase()}`;
    this.log = new Log(options.logger);
    this.adapter = adapterOf(options.orm);
    if ("orm" in options && !this.adapter) {
      throw new TypeError(
        `orm is Knex, Drizzle, Kysely, Prisma or an Adapter, not ${shown(options.orm)}`,
      );
    }
  }

  // The first signature applies only to types that are known not to be JSON, so generic code gets
  // the second.
  /** Describes a kind whose types JSON changes. A codec, as `data` or `result`, keeps them. */
  kind<Data = unknown, Result = unknown>(
    name: [Data, Result] extends [AsJson<Data>, AsJson<Result>] ? never : string,
    options?: KindOptions & { data?: never; result?: never },
  ): Kind<AsJson<Data, true>, Result, TransactionOf<O>, AsJson<Data>, AsJson<Result>>;
  /** Describes a kind. The worker that has its handler declares it in the ledger. */
  kind<Data = unknown, Result = unknown>(
    name: string,
    options?: KindOptions & Codecs<Data, Result>,
  ): Kind<Data, Result, TransactionOf<O>>;
  kind(name: string, options?: KindOptions & Codecs<unknown, unknown>): unknown {
    if (typeof name !== "string" || !/^[^/*]+$/.test(name)) {
      throw new RangeError(`a kind needs a name without / and *, not ${shown(name)}`);
    } else if (this.kinds.has(name)) {
      throw new Error(`the kind ${name} is described twice; import the first one`);
    }
    const kind: AnyKind = new Kind(this.source, name, options ?? {}, this.log);
    this.kinds.set(name, kind);
    return kind;
  }

  /** Adds a function that runs around each attempt. The first one is the outermost. */
  intercept(interceptor: Interceptor): this {
    if (typeof interceptor !== "function") {
      throw new TypeError(`an interceptor is a function, not ${shown(interceptor)}`);
    }
    this.interceptors.push(interceptor);
    return this;
  }

  /** Schedules up to 10,000 tasks of any kinds, all or none. The answers are in their order. */
  async scheduleAll(
    db: Database,
    requests: readonly TaskRequest[],
    options: { traceparent?: string } = {},
  ): Promise<Scheduled[]> {
    return new Scheduling(this.source, this.log).scheduleAll(queryable(db), requests, options);
  }

  /** One page of the tasks that match all given filters, by kind and id. */
  list<Data, Result, Client, ReadData, ReadResult>(
    db: Database,
    options: ListOptions & { kind: Kind<Data, Result, Client, ReadData, ReadResult> },
  ): Promise<TaskPage<ReadData>>;
  list(db: Database, options?: ListOptions): Promise<TaskPage>;
  async list(db: Database, options: ListOptions = {}): Promise<TaskPage> {
    return list(queryable(db), this.source, this.kinds, options);
  }

  /** @internal The chosen kinds, or all that have a handler. */
  handled(chosen?: readonly (string | { readonly name: string })[]): Map<string, AnyKind> {
    if (chosen === undefined) return new Map([...this.kinds].filter(([, kind]) => kind.handler));
    if (!isArray(chosen) || chosen.length === 0) {
      throw new TypeError(`kinds is an array of one or more kinds or names, not ${shown(chosen)}`);
    }
    const names = chosen.map((one) => (typeof one === "string" ? one : one?.name));
    for (const name of names) {
      if (!this.kinds.has(name)) {
        const known = [...this.kinds.keys()].join(", ");
        throw new RangeError(`${this.source} has no kind ${shown(name)}; use ${known}`);
      } else if (!this.kinds.get(name)?.handler) {
        throw new RangeError(`the kind ${name} has no handler; import the module that has it`);
      }
    }
    return new Map([...this.kinds].filter(([name]) => names.includes(name)));
  }
}
