export type State =
  "SCHEDULED" | "RUNNING" | "DONE" | "CANCELLED" | "FAILED" | "QUARANTINED" | "UNKNOWN";
export type Cancellation = "CANCELLED" | "TOO_LATE" | "ALREADY_FAILED" | "REQUESTED" | "NOT_FOUND";
export type Rescheduling =
  "RESCHEDULED" | "RUNNING" | "NOT_WAITING" | "EXPIRES_EARLIER" | "NOT_FOUND";

export interface Scheduled {
  id: string;
  /** False if the id was known. Then nothing was started, even if that task has ended. */
  isNew: boolean;
  state: State;
}

export interface Status<Result = unknown> {
  state: State;
  /** What the handler has returned; undefined unless the task is done. */
  result: Result | undefined;
  /** The error of the last attempt that failed. */
  failure: string | null;
}

/** The id is known with other data, or another tenant or key. The transaction continues. */
export class TaskConflictError extends Error {
  override name = "TaskConflictError";
}

/** The awaited task was cancelled, has failed, or is quarantined. */
export class TaskFailedError extends Error {
  override name = "TaskFailedError";

  constructor(
    task: string,
    readonly status: Status,
  ) {
    const reason = status.failure ? `: ${status.failure.split("\n")[0]}` : "";
    super(`the task ${task} is ${status.state}${reason}`);
  }
}

export class WaitTimeoutError extends Error {
  override name = "WaitTimeoutError";
}
