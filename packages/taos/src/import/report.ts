/** What the shell prints about an import: its progress, how times were read, and the rows that were not written. */
import type { Clock } from '@tdnode/common';
import {
  FORMAT_NAMES,
  type ImportProgress,
  type ImportSummary,
  type TimeSummary,
} from '@tdnode/importer';
import type { Screen } from '../run/screen.ts';

/** A terminal redraws one line; a log gets a new one now and then. */
const TERMINAL_INTERVAL_MS = 1000;
const LOG_INTERVAL_MS = 30_000;
const PHASES = { scan: 'detecting types', check: 'checking', write: 'importing' };
const ZONE_SOURCES = { option: 'the option timezone', header: 'the header', session: 'the shell' };

/** Shows the progress of one file on standard error. */
export class ProgressLine {
  readonly #screen: Screen;
  readonly #clock: Clock;
  readonly #file: string;
  readonly #size: number;
  #shownAtMs: number;
  #isVisible = false;

  /** `size` is 0 if it is unknown. */
  constructor(screen: Screen, clock: Clock, file: string, size: number) {
    this.#screen = screen;
    this.#clock = clock;
    this.#file = file;
    this.#size = size;
    this.#shownAtMs = clock.monotonic();
  }

  update({ phase, bytes, rows }: ImportProgress): void {
    const { isTerminal } = this.#screen;
    const nowMs = this.#clock.monotonic();
    if (nowMs - this.#shownAtMs < (isTerminal ? TERMINAL_INTERVAL_MS : LOG_INTERVAL_MS)) return;
    this.#shownAtMs = nowMs;
    const share = this.#size === 0 ? '' : ` ${Math.floor((100 * bytes) / this.#size)}%,`;
    const text = `${this.#file}: ${PHASES[phase]},${share} ${rows} rows`;
    this.#screen.warn(isTerminal ? `\r\x1b[K${text}` : `${text}\n`);
    this.#isVisible = isTerminal;
  }

  clear(): void {
    if (this.#isVisible) this.#screen.warn('\r\x1b[K');
  }
}

/** The columns, format and zone that were chosen, and the first and last time. */
export function timeReport(file: string, time: TimeSummary): string {
  const { columns, format, hasPeriods, example, zone, range } = time;
  const lines = [
    `${file}: timestamp from ${columns.join(' + ')}`,
    `  format: ${FORMAT_NAMES[format]}${hasPeriods ? ', start of each period' : ''}, as in ${JSON.stringify(example)}`,
    `  zone:   ${zone === undefined ? 'given by the values' : `${zone.name}, from ${ZONE_SOURCES[zone.source]}`}`,
    ...(range === undefined ? [] : [`  first:  ${range[0]}`, `  last:   ${range[1]}`]),
  ];
  return `${lines.join('\n')}\n`;
}

/** The counts and the reasons; empty if every row was written. */
export function lossReport(file: string, summary: ImportSummary, isDryRun: boolean): string {
  const { read, written, discarded, repeated, refused, refusedRows, firstRepeatedLine, stopped } =
    summary;
  if (discarded + repeated + refused === 0 && stopped === undefined) return '';
  const lost = discarded === 0 ? '' : `, ${discarded} discarded`;
  const lines = [
    `${file}: ${read} row(s) read, ${written} ${isDryRun ? 'to write' : 'written'}${lost}, ${repeated} repeated, ${refused} refused`,
  ];
  for (const { line, reason } of refusedRows) lines.push(`  line ${line}: ${reason}`);
  if (refused > refusedRows.length) lines.push(`  and ${refused - refusedRows.length} more`);
  if (discarded > 0)
    lines.push(
      "  Discarded rows have the time of a stored row, which stays. To replace it: with (overwrite='yes')",
    );
  if (summary.betterTime !== undefined)
    lines.push(
      `  Another time tells the rows apart. To keep them, import into a new table: with (time='${summary.betterTime.option}')`,
    );
  if (repeated > 0) {
    const first = firstRepeatedLine === undefined ? '' : `, first in line ${firstRepeatedLine}`;
    lines.push(
      `  Repeated rows have the same time as an earlier row${first}. A table keeps one row per timestamp.`,
    );
  }
  if (stopped !== undefined) {
    const rest = stopped.afterLine === 0 ? '' : ` after line ${stopped.afterLine}`;
    lines.push(`  The import stopped${rest}; the remaining rows are not imported.`);
  }
  return `${lines.join('\n')}\n`;
}
