// Sending and timing writes.
import { secondsOf } from './measures.mjs';

/** The number of concurrent write requests. */
export const WRITERS = 4;

/** Runs `work` on each item of an iterable, `WRITERS` at a time. */
export async function concurrently(items, work) {
  const shared = items[Symbol.iterator]();
  const worker = async () => {
    for (const item of shared) await work(item);
  };
  await Promise.all(Array.from({ length: WRITERS }, worker));
}

/**
 * Times `write`, which stores `rows` rows. Returns a cell with the rate and the CPU seconds per
 * million rows.
 */
export async function writeCell(server, rows, write) {
  const { cpuMs } = server;
  const seconds = await secondsOf(write);
  const cost =
    cpuMs === undefined ? '' : ` ${((server.cpuMs - cpuMs) / 1000 / (rows / 1e6)).toFixed(1)} s`;
  return { value: rows / seconds, text: `${Math.round(rows / seconds / 1000)} k/s${cost}` };
}
