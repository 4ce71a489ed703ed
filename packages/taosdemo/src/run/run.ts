import type { Terminal } from '../report/terminal.ts';
import type { Transports } from './open-transports.ts';
import type { Stop } from './workers.ts';

/** The state shared by all parts of a running job. */
export interface Run {
  readonly transports: Transports;
  readonly terminal: Terminal;
  readonly stop: Stop;
}
