// A listener replaces Node's default, which ends the process. That must still happen, only later.

const SIGNALS = ["SIGTERM", "SIGINT"] as const;
const LINGER_MS = 5000; // for the program's own code after the last worker has stopped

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
    if (signal) setTimeout(() => process.kill(process.pid, signal), LINGER_MS).unref();
  };
}

function received(signal: NodeJS.Signals): void {
  if (process.listenerCount(signal) === 1) unanswered = signal;
  // A second signal ends the process. Some libraries end it now if theirs is the only listener.
  process.nextTick(unlisten);
  for (const stop of stops) stop();
}

function unlisten(): void {
  for (const signal of SIGNALS) process.off(signal, received);
}
