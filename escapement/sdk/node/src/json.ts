// JSON that keeps large integers, and says what it can't keep.

const { rawJSON } = JSON as unknown as { rawJSON: (text: string) => unknown };

/** What JSON does not keep of a value. */
export interface Change {
  /** Such as "data.when is a Date". */
  what: string;
  /** Otherwise the content arrives, but with another type. */
  isLoss: boolean;
}

const LONG_NUMBER = /\d{16}/;

/** Whether a number has exactly this integer's value, and is printed with its digits. */
function fitsNumber(digits: string): boolean {
  const number = Number(digits);
  return /^-?\d+$/.test(digits) && String(number) === digits && BigInt(number) === BigInt(digits);
}

/** An integer that a number can't hold becomes a bigint. */
export function parse(text: string): unknown {
  if (!LONG_NUMBER.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_, value: unknown, context?: { source?: string }) =>
    typeof value === "number" &&
    !Number.isSafeInteger(value) &&
    /^-?\d+$/.test(context!.source!) &&
    !fitsNumber(context!.source!)
      ? BigInt(context!.source!)
      : value,
  );
}

/** Tells `changed` about each part that parse() won't return as it is. `name` begins the paths. */
export function stringify(
  root: unknown,
  name: string,
  changed?: (change: Change, value: unknown) => void,
): string | undefined {
  const paths = new Map<unknown, string>();
  return JSON.stringify(root, function (this: Record<string, unknown>, key, value: unknown) {
    const path = () => (paths.has(this) ? step(paths.get(this)!, this, key) : name);
    const change = changed && changeOf(this[key], value, Array.isArray(this));
    if (change) changed({ ...change, what: `${path()} is ${change.what}` }, value);
    if (typeof value === "bigint") return rawJSON(String(value));
    // With an exponent, a large number stays a number.
    if (Number.isInteger(value) && !Number.isSafeInteger(value) && !fitsNumber(String(value))) {
      return rawJSON((value as number).toExponential());
    }
    if (changed && isObject(value)) paths.set(value, path());
    return value;
  });
}

/** `written` is the result of the value's toJSON(), if it has one. */
function changeOf(value: unknown, written: unknown, inArray: boolean): Change | undefined {
  const loss = (what: string) => ({ what, isLoss: true });
  switch (typeof value) {
    case "undefined":
      return inArray ? { what: "undefined", isLoss: false } : undefined;
    case "number":
      return Number.isFinite(value) ? undefined : loss(String(value));
    case "bigint":
      if (typeof written !== "bigint") return { what: "a bigint with toJSON", isLoss: false };
      if (Number.isSafeInteger(Number(value))) return loss("a bigint below 2^53");
      return fitsNumber(String(value)) ? { what: "a round bigint", isLoss: false } : undefined;
    case "function":
    case "symbol":
      return loss(`a ${typeof value}`);
  }
  if (!isObject(value)) return undefined;
  if (typeof value.then === "function") return loss("a Promise without await");
  if (typeof value.toJSON === "function") {
    const isLoss = tagOf(value) === "Date" && written === null;
    return { what: isLoss ? "an invalid Date" : `of type ${classOf(value)}`, isLoss };
  }
  if (Array.isArray(value) || isPlain(value)) return undefined;
  return { what: `of type ${classOf(value)}`, isLoss: tagOf(value) !== "Object" };
}

/**
 * The path of the first difference between two values, if they have one. Unlike isDeepStrictEqual,
 * it accepts objects of another realm, as in Jest, and a missing property for an undefined one.
 */
export function difference(
  one: unknown,
  other: unknown,
  path: string,
  same: (one: unknown, other: unknown) => boolean = Object.is,
): string | undefined {
  if (one === other || same(one, other)) return undefined;
  if (!isObject(one) || !isObject(other) || classOf(one) !== classOf(other)) return path;
  const [these, those] = [contentOf(one), contentOf(other)];
  if (these !== one && difference(these, those, path, same)) return path;
  if (Array.isArray(one) && one.length !== other.length) return path;
  for (const key of new Set([...Object.keys(one), ...Object.keys(other)])) {
    const found = difference(own(one, key), own(other, key), step(path, one, key), same);
    if (found) return found;
  }
  return undefined;
}

/** Whether two texts are the same data, whatever their layout and order of properties. */
export function sameJson(one: string, other: string): boolean {
  // Another program may write a large number without an exponent.
  const same = (a: unknown, b: unknown) =>
    [typeof a, typeof b].sort().join() === "bigint,number" && Number(a) === Number(b);
  try {
    return one === other || !difference(parse(one), parse(other), "data", same);
  } catch {
    return false;
  }
}

/** What an object has besides its properties. */
function contentOf(value: Record<string, unknown>): unknown {
  if (Array.isArray(value) || isPlain(value)) return value;
  if (typeof value.toJSON === "function") return (value as { toJSON(): unknown }).toJSON();
  if (Symbol.iterator in value) return [...(value as Iterable<unknown>)];
  if (tagOf(value) === "ArrayBuffer") return [...new Uint8Array(value as never)];
  return (value as { toString(): string }).toString();
}

function step(path: string, holder: object, key: string): string {
  return Array.isArray(holder) ? `${path}[${key}]` : `${path}.${key}`;
}

function own(holder: Record<string, unknown>, key: string): unknown {
  return Object.hasOwn(holder, key) ? holder[key] : undefined;
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}

function isPlain(value: object): boolean {
  const prototype = Object.getPrototypeOf(value) as object | null;
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

function tagOf(value: object): string {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}

function classOf(value: object): string {
  return isPlain(value) ? "Object" : value.constructor?.name || tagOf(value);
}
