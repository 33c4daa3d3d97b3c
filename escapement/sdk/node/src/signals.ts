import { constants } from "node:os";

// A listener replaces Node's default, which ends the process. That must still happen, only later.

const SIGNALS = ["SIGTERM", "SIGINT"] as const;
// For the program's own code after the last worker has stopped, with and without a server.
const SERVER_MS = 5000;
const LINGER_MS = 60_000;

const stops = new Set<() => void>();
let unanswered: NodeJS.Signals | undefined;

/** Calls `stop` on SIGTERM or SIGINT. Call the returned function when the worker has stopped. */
export function stopOnSignal(stop: () => void): () => void {
  unlisten();
  // As the first listener, it still sees those that were added with once().
  for (const signal of SIGNALS) process.prependListener(signal, received);
  stops.add(stop);
  return () => {
    stops.delete(stop);
    if (stops.size > 0) return;
    unlisten();
    const signal = unanswered;
    unanswered = undefined;
    if (!signal) return;
    const serves = () => process.getActiveResourcesInfo().includes("TCPServerWrap");
    setTimeout(() => serves() && raise(signal), SERVER_MS).unref();
    setTimeout(raise, LINGER_MS, signal).unref();
  };
}

function raise(signal: NodeJS.Signals): void {
  process.kill(process.pid, signal);
  // The first process of a container ignores a signal for which it has no listener.
  const exit = () => ownListeners(signal) > 0 || process.exit(128 + constants.signals[signal]);
  setTimeout(exit, 1000).unref();
}

/** The package signal-exit, which many others use, listens too, but leaves the decision to others. */
function ownListeners(signal: NodeJS.Signals): number {
  const emitters = [
    Reflect.get(process, "__signal_exit_emitter__"),
    Reflect.get(globalThis, Symbol.for("signal-exit emitter")),
  ] as ({ count?: number } | undefined)[];
  return emitters.reduce((left, one) => left - (one?.count ?? 0), process.listenerCount(signal));
}

function received(signal: NodeJS.Signals): void {
  if (ownListeners(signal) <= 1) unanswered = signal;
  // A second signal ends the process. Some libraries end it now if theirs is the only listener.
  process.nextTick(unlisten);
  for (const stop of stops) stop();
}

function unlisten(): void {
  for (const signal of SIGNALS) process.off(signal, received);
}
