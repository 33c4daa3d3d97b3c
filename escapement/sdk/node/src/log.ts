export interface Logger {
  info(message: string): void;
  /** The message describes the error, if there is one. The object is for error trackers. */
  warn(message: string, error?: unknown): void;
}

const CONSOLE: Logger = {
  info: (message) => console.info(message),
  warn: (message) => console.warn(message),
};

/** @internal */
export class Log {
  private readonly warnedAt = new Map<string, number>();

  constructor(private readonly logger = CONSOLE) {}

  info(message: string): void {
    this.logger.info(`escapement: ${message}`);
  }

  warn(message: string, ...error: [unknown?]): void {
    this.logger.warn(`escapement: ${message}`, ...error);
  }

  /** At most once in a time for each topic. */
  warnRarely(topic: string, quietMs: number, message: string, ...error: [unknown?]): void {
    const last = this.warnedAt.get(topic);
    if (last === undefined || performance.now() >= last + quietMs) {
      this.warnedAt.set(topic, performance.now());
      this.warn(message, ...error);
    }
  }
}
