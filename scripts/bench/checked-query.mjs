// Timing queries whose every result is compared with the expected rows.
import { median } from './measures.mjs';

/** REST prints doubles with nine decimals. */
const TOLERANCE = 1e-8;

function isSameValue(got, wanted) {
  if (typeof got !== 'number' || typeof wanted !== 'number') return got === wanted;
  return (
    Math.abs(got - wanted) <= TOLERANCE * (Number.isInteger(wanted) ? 1 : 1 + Math.abs(wanted))
  );
}

/** Throws unless these are the expected rows, in any order. */
function checkRows(what, rows, expected) {
  if (expected.length === 0) throw new Error(`${what}: the data give no row to check`);
  const missing = [...expected];
  for (const row of rows) {
    const at = missing.findIndex(
      (wanted) => wanted.length === row.length && row.every((v, i) => isSameValue(v, wanted[i])),
    );
    if (at < 0)
      throw new Error(
        `${what}: got ${JSON.stringify(row)}, expected one of ${JSON.stringify(missing.slice(0, 10))}`,
      );
    missing.splice(at, 1);
  }
  if (missing.length > 0)
    throw new Error(
      `${what}: ${missing.length} rows missing, such as ${JSON.stringify(missing[0])}`,
    );
}

/** The runs of one query on one engine, which has `name`, `cpuMs` and `rows(sql)`. */
export class Timings {
  #engine;
  #what;
  #wallMs = [];
  #cpuMs = 0;

  constructor(engine, query) {
    this.#engine = engine;
    this.#what = `${engine.name}, ${query}`;
  }

  async run(sql, expected) {
    const [cpuMs, from] = [this.#engine.cpuMs, performance.now()];
    const rows = await this.#engine.rows(sql);
    this.#wallMs.push(performance.now() - from);
    this.#cpuMs += this.#engine.cpuMs - cpuMs;
    checkRows(this.#what, rows, expected);
  }

  /** The median. */
  get wallMs() {
    return median(this.#wallMs);
  }

  /** The mean; NaN for a server on another machine. */
  get cpuMs() {
    return this.#cpuMs / this.#wallMs.length;
  }

  /** A cell of the printed table. */
  get cell() {
    const cost = Number.isNaN(this.cpuMs) ? '' : ` ${this.cpuMs.toFixed(1)}`;
    return { value: 1 / this.wallMs, text: `${this.wallMs.toFixed(1)} ms${cost}` };
  }
}

/** A cell with one engine's time and CPU time as multiples of another's. */
export function ratioCell(own, other) {
  const cost = Number.isNaN(own.cpuMs) ? '' : ` ${(own.cpuMs / other.cpuMs).toFixed(2)}`;
  return { text: `${(own.wallMs / other.wallMs).toFixed(2)} x${cost}` };
}
