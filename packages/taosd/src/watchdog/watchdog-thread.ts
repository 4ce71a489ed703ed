/**
 * Entry point of the thread that runs the watchdogs of all data disks. It makes no blocking call to
 * any disk, so it still runs when the main thread and the engines hang.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker, parentPort, workerData } from 'node:worker_threads';
import { DiskHealth, threadEntry, type DiskState } from '@tdnode/common';
import { DiskWatchdog, WATCHDOG_TICK_MS } from './disk-watchdog.ts';
import { probeDisk } from './probe-disk.ts';
import type { DiskNotice, UrgentLine, WatchdogData } from './watched-disks.ts';

/** How long the last log line may take before the process ends. */
const LAST_LINE_MS = 10_000;

const REPLICAS_STOP =
  'its replicas stop until it works again, except those that no other can replace';
const CONSEQUENCES: Readonly<Record<DiskState, string>> = {
  ok: 'its replicas return to service',
  full: 'it takes no rows or new tables until space is freed, as by drop database or a shorter keep',
  failed: REPLICAS_STOP,
  stalled: REPLICAS_STOP,
};

const { config, shared } = workerData as WatchdogData;
const disks = shared.map((disk) => new DiskHealth(disk));
const watchdogs = disks.map(
  (disk) =>
    new DiskWatchdog({
      disk,
      probe: () => probeDisk(disk),
      stallMs: config.diskTimeout * 1000,
      onChange: (state) => logChange(disk, state),
    }),
);

function logChange(disk: DiskHealth, state: DiskState): void {
  const text = `${disk.describe()}: ${CONSEQUENCES[state]}`;
  if (state === 'stalled') return void logUrgently(text);
  const notice: DiskNotice = { level: state === 'ok' ? 'info' : 'error', text };
  parentPort!.postMessage(notice, []);
}

/** The main thread, which owns the log, may hang, and so may any thread that writes to the log. */
function logUrgently(text: string): Promise<unknown> {
  const line: UrgentLine = { config, text, timeMs: Date.now() };
  const entry = threadEntry(new URL('./urgent-log-thread.js', import.meta.url));
  const notice: DiskNotice = { level: 'error', text };
  const writer = new Worker(entry, { workerData: line, execArgv: [] });
  writer.on('error', () => parentPort!.postMessage(notice, []));
  return new Promise((resolve) => writer.once('exit', resolve));
}

/** An orderly exit would wait for the threads that hang. Acknowledged writes are in the WAL. */
async function endProcess({ folder }: DiskHealth['shared']): Promise<void> {
  const logged = logUrgently(
    `the disk of dataDir ${folder} has not answered for ${config.diskExitTimeout} s (diskExitTimeout): taosd exits`,
  );
  await Promise.race([logged, sleep(LAST_LINE_MS)]);
  process.kill(process.pid, 'SIGKILL');
  // The first process of a container ignores its own SIGKILL.
  const { default: koffi } = await import('koffi');
  koffi.load(null).func('void _exit(int status)')(1);
}

function tick(): void {
  for (const watchdog of watchdogs) watchdog.tick();
  const limitMs = config.diskExitTimeout * 1000;
  const stuck = disks.find((disk) => limitMs > 0 && disk.status().stuckMs >= limitMs);
  if (stuck === undefined) setTimeout(tick, WATCHDOG_TICK_MS);
  else void endProcess(stuck.shared);
}

tick();
