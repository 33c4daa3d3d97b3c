// load JOBS BYTES creates due jobs. work BATCH takes and completes them in batches, in two loops, as
// a dispatcher does.
import { PgBoss } from 'pg-boss'
import pg from 'pg'

const [url, command, ...numbers] = process.argv.slice(2)
const boss = new PgBoss({ connectionString: url, schedule: false, supervise: false })
boss.on('error', console.error)
await boss.start()

// The same data as in application.sql.
function data (job, bytes) {
  const frame = JSON.stringify({ job, text: '' }).length
  return { job, text: 'x'.repeat(Math.max(0, bytes - frame)) }
}

async function load (jobs, bytes) {
  await boss.createQueue('bench')
  for (let done = 0; done < jobs; done += 1000) {
    const length = Math.min(jobs - done, 1000)
    await boss.insert('bench', Array.from({ length }, (_, i) => ({ data: data(done + i + 1, bytes) })))
  }
}

async function work (pool, batchSize) {
  for (;;) {
    const jobs = await boss.fetch('bench', { batchSize })
    if (jobs.length === 0) return
    const numbers = jobs.map(({ data }) => data.job)
    await pool.query('insert into public.effect (job) select unnest($1::bigint[])', [numbers])
    await boss.complete('bench', jobs) // with its fence: only this attempt
  }
}

if (command === 'load') {
  await load(...numbers.map(Number))
} else {
  const pool = new pg.Pool({ connectionString: url })
  await Promise.all([work(pool, Number(numbers[0])), work(pool, Number(numbers[0]))])
  // The benchmark reads the CPU time of this process and its sessions, and then ends it.
  await new Promise(resolve => setTimeout(resolve, 60_000))
}
process.exit()
