export { PermanentError, Snooze } from "./task.js";
export type { Handler, Task } from "./task.js";
export { TaskConflictError, TaskFailedError, Tasks, WaitTimeoutError } from "./tasks.js";
export type {
  Cancellation,
  Id,
  Kind,
  KindOptions,
  Queryable,
  Scheduled,
  ScheduleOptions,
  State,
  Status,
} from "./tasks.js";
export { Worker } from "./worker.js";
export type { Logger, WorkerOptions } from "./worker.js";
