/** Runs before each test file (`setupFiles`), and notes its times for scripts/slowest-files.mjs. */
import { readFileSync } from 'node:fs';
import { afterAll } from 'vitest';

/** Linux's USER_HZ. */
const TICKS_PER_SECOND = 100;
/** Where `cutime` is among the fields of /proc/self/stat that follow the program's name. `cstime` is next. */
const CHILD_TIMES_AT = 13;

/** The CPU time of the child processes that have ended, where the system reports it. */
function childSeconds(): number {
  if (process.platform !== 'linux') return 0;
  const stat = readFileSync('/proc/self/stat', 'utf8');
  const fields = stat.split(') ').at(-1)!.split(' ');
  const [user, system] = fields.slice(CHILD_TIMES_AT);
  return (Number(user) + Number(system)) / TICKS_PER_SECOND;
}

function cpuSeconds(): number {
  // The simulation replaces `process.cpuUsage`.
  const { userCPUTime, systemCPUTime } = process.resourceUsage();
  return (userCPUTime + systemCPUTime) / 1e6 + childSeconds();
}

const cpuAtStart = cpuSeconds();
// Fake timers leave this clock alone.
const uptimeAtStart = process.uptime();

// Vitest requires the first parameter to be destructured.
// oxlint-disable-next-line no-empty-pattern
afterAll(({}, file) => {
  const cost = {
    cpuSeconds: cpuSeconds() - cpuAtStart,
    wallSeconds: process.uptime() - uptimeAtStart,
  };
  Object.assign(file.meta, { cost });
});
