import { shown } from "./arguments.js";
import { type Change, difference, parse, stringify } from "./json.js";
import type { Log } from "./log.js";

/** Converts a value to what JSON can hold, and back. Both directions are synchronous. */
export type Codec<T> =
  | { readonly "~standard": { readonly types?: { readonly output: T } | undefined } }
  | { encode(value: T): unknown; decode(json: unknown): T; "~standard"?: never };

/** A type as it is read from JSON without a codec. With `Sent`, as it may be written. */
export type AsJson<T, Sent = false> = unknown extends T
  ? T
  : T extends string | number | boolean | bigint | null | undefined | void
    ? T
    : T extends { toJSON(): infer Written }
      ? Sent extends true
        ? T
        : Written
      : T extends Lost
        ? never
        : T extends readonly (infer Element)[]
          ? number extends T["length"]
            ? T extends unknown[]
              ? AsJson<Element, Sent>[]
              : readonly AsJson<Element, Sent>[]
            : { [K in keyof T]: AsJson<T[K], Sent> }
          : { [K in keyof T as Field<K, T[K]>]: AsJson<T[K], Sent> };

type Callable = (...all: never[]) => unknown;
type Collection = ReadonlyMap<unknown, unknown> | ReadonlySet<unknown> | ArrayBufferView;
type Lost = Callable | Collection | PromiseLike<unknown> | RegExp | symbol;
type Field<Key, Value> = unknown extends Value ? Key : [Value] extends [Callable] ? never : Key;

const SCHEMA_FIX =
  "pass what the schema's parse() returns, and let it read that from JSON, as z.coerce.date() does";

interface Issue {
  message: string;
  path?: (PropertyKey | { key: PropertyKey })[];
}

/** What is used of both sorts of codec. Zod's schemas are of both. */
interface Methods {
  encode?(value: unknown): unknown;
  decode?(json: unknown): unknown;
  "~standard"?: { validate(json: unknown): { value?: unknown; issues?: Issue[] } };
}

/** @internal Writes and reads the payloads or the results of a kind. */
export class Format {
  private readonly codec?: Methods;

  constructor(
    private readonly kind: string,
    private readonly name: "data" | "result",
    codec: Codec<unknown> | undefined,
  ) {
    const methods = (this.codec = codec as Methods | undefined);
    if (codec !== undefined && !(methods?.["~standard"] || (methods?.encode && methods.decode))) {
      throw new TypeError(`${name} is a Zod schema or { encode, decode }, not ${shown(codec)}`);
    }
  }

  get hasCodec(): boolean {
    return this.codec !== undefined;
  }

  /** Throws a TypeError if the value would not arrive. */
  write(value: unknown, log: Log): string | undefined {
    if (this.codec) return this.encode(value, this.codec);
    if (value === undefined) return undefined;
    return stringify(value, this.name, (change, part) => this.changed(change, part, log));
  }

  read(text: string): unknown {
    const json = parse(text);
    return this.codec ? this.decode(json, this.codec) : json;
  }

  private changed({ what, isLoss }: Change, part: unknown, log: Log): void {
    const fix = `convert it, or give the kind ${this.kind} a codec as its option ${this.name}`;
    // Handlers often return something by accident, such as a query's result. That fails no task.
    if (isLoss && (this.name === "data" || typeof part === "bigint")) {
      throw new TypeError(`${what}, which JSON can't hold; ${fix}`);
    }
    const message = `${what}, which JSON does not keep; ${fix} (logged once)`;
    log.warnRarely(`${this.name} ${this.kind}`, Infinity, message);
  }

  private encode(value: unknown, codec: Methods): string | undefined {
    let text, found;
    try {
      text = stringify(encoded(value, codec), this.name);
      const stored = text ?? (this.name === "data" ? "null" : undefined);
      const again = this.decode(stored === undefined ? undefined : parse(stored), codec);
      found = difference(value, again, this.name);
    } catch (cause) {
      const { issues } = (cause ?? {}) as { issues?: Issue[] };
      const reason = issues ? this.list(issues) : ((cause as Error)?.message ?? shown(cause));
      const fix = codec["~standard"] ? `; ${SCHEMA_FIX}` : "";
      throw new TypeError(`the codec of ${this.kind} refuses the value: ${reason}${fix}`, {
        cause,
      });
    }
    if (found) {
      throw new TypeError(
        `${found} would change on its way through the codec of ${this.kind}; ` +
          (codec["~standard"] ? SCHEMA_FIX : "correct the value or the codec"),
      );
    }
    return text;
  }

  private decode(json: unknown, codec: Methods): unknown {
    const schema = codec["~standard"];
    if (!schema) return synchronous(codec.decode!(json));
    const { value, issues } = synchronous(schema.validate(json));
    if (issues) throw new TypeError(this.list(issues));
    return value;
  }

  private list(issues: Issue[]): string {
    const line = ({ path = [], message }: Issue) => {
      const keys = path.map((one) => String(typeof one === "object" ? one.key : one));
      return `${[this.name, ...keys].join(".")}: ${message}`;
    };
    return issues.slice(0, 5).map(line).join("; ");
  }
}

/** A schema that can only read gets the value as it is. The round trip shows if that works. */
function encoded(value: unknown, codec: Methods): unknown {
  try {
    return codec.encode ? synchronous(codec.encode(value)) : value;
  } catch (error) {
    if ((error as Error | undefined)?.name === "ZodEncodeError") return value;
    throw error;
  }
}

function synchronous<T>(answer: T): T {
  const { then } = (answer ?? {}) as Partial<Promise<unknown>>;
  if (typeof then !== "function") return answer;
  void then.call(answer, undefined, () => undefined);
  throw new TypeError("a codec must be synchronous; make asynchronous checks in the handler");
}
