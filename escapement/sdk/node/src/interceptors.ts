import { handled, ignore } from "./loan.js";
import type { Interceptor, Task } from "./task.js";

/** Runs `attempt` inside the interceptors. It has ended when this settles, whatever they do. */
export async function intercept(
  [first, ...others]: readonly Interceptor[],
  task: Task,
  attempt: () => Promise<void>,
): Promise<void> {
  if (!first) return attempt();
  let proceeded: Promise<void> | undefined;
  let returned = false;
  const proceed = () =>
    handled(
      proceeded || returned
        ? Promise.reject(new Error("an interceptor calls proceed once, before it returns"))
        : (proceeded = intercept(others, task, attempt)),
    );
  try {
    await first(task, proceed);
  } finally {
    returned = true;
    await proceeded?.catch(ignore);
  }
  if (!proceeded) throw new Error("an interceptor has returned without calling proceed");
  await proceeded; // an error that it has swallowed
}
