/** Plays a history in a simulated process of its own. */
import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';
import type { History } from './history.ts';
import type { Outcome } from './play.ts';

const REGISTER = path.resolve(import.meta.dirname, '../../../../scripts/typescript/register.mjs');
const MAIN = path.join(import.meta.dirname, 'main.ts');
const MAX_OUTPUT_BYTES = 256 << 20;

export interface SimulatedOutcome extends Outcome {
  readonly virtualMs: number;
  readonly packets: number;
  /** A hash of the packets' times and sizes, and of the servers' logs. */
  readonly digest: string;
}

/** Rejects if the process fails, as after an uncaught error in a server. */
export async function playSimulated(history: History): Promise<SimulatedOutcome> {
  const words = ['--import', REGISTER, MAIN, JSON.stringify(history)];
  const options = { maxBuffer: MAX_OUTPUT_BYTES };
  const { stdout } = await promisify(execFile)(process.execPath, words, options);
  return JSON.parse(stdout) as SimulatedOutcome;
}
