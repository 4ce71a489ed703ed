import type { Terminal } from '../report/terminal.ts';
import type { Doors } from './open-doors.ts';
import type { Stop } from './workers.ts';

/** The state shared by all parts of a running job. */
export interface Run {
  readonly doors: Doors;
  readonly terminal: Terminal;
  readonly stop: Stop;
}
