// The rows of the fleet workloads: every device reports ten values per tick, 48 raw bytes with the timestamp.
import { noise } from './workloads.mjs';

const DAY_MS = 86_400_000;
/** The first tick. A multiple of every window that the queries use, and early enough for years of daily rows. */
export const FIRST_MS = 18_000 * DAY_MS;
export const COLUMNS = Array.from({ length: 10 }, (_, i) => ({
  name: `c${i}`,
  type: i % 2 === 0 ? 'float' : 'int',
}));
const ROWS_PER_REQUEST = 2000;
const TABLES_PER_STATEMENT = 500;
const MAX_SITES = 100;

/** `burst`: consecutive rows of one device in a request. */
export const shapes = {
  years: {
    description: 'a row a day for three years',
    devices: 20_000,
    ticks: 1100,
    stepMs: DAY_MS,
    burst: 10,
  },
  wide: {
    description: 'very many devices, one row each per request',
    devices: 100_000,
    ticks: 200,
    stepMs: 10_000,
    burst: 1,
  },
  dense: { description: 'a row a second', devices: 1000, ticks: 100_000, stepMs: 1000, burst: 500 },
};

/** Devices replay one recording of slowly drifting sensors, each from its own offset, so that generating rows costs the driver little. */
const RECORDING_ROWS = 8191;
const DEVICE_OFFSET = 1277;

function record(length) {
  const levels = COLUMNS.map(() => 500);
  return Array.from({ length }, (_, row) =>
    COLUMNS.map(({ type }, column) => {
      levels[column] += Math.round(noise(0, row, column) * 7 - 3.5);
      return type === 'float' ? levels[column] / 10 : levels[column];
    }),
  );
}

const definitions = COLUMNS.map(({ name, type }) => `${name} ${type}`).join(', ');

/** One shape at one size. */
export class Fleet {
  /** `scale` is shared evenly between devices and ticks. */
  constructor(
    { devices, ticks, stepMs, burst, recordingRows = RECORDING_ROWS, deviceOffset = DEVICE_OFFSET },
    scale,
  ) {
    this.recording = record(recordingRows);
    this.deviceOffset = deviceOffset;
    this.texts = this.recording.map(String);
    this.devices = Math.ceil(devices * Math.sqrt(scale));
    this.ticks = Math.ceil(ticks * Math.sqrt(scale));
    this.rows = this.devices * this.ticks;
    this.sites = Math.min(MAX_SITES, this.devices);
    this.stepMs = stepMs;
    this.burst = burst;
  }

  positionOf(device, tick) {
    return (device * this.deviceOffset + tick) % this.recording.length;
  }

  timeOf(tick) {
    return FIRST_MS + tick * this.stepMs;
  }

  /** A row's values, before floats are rounded to 32 bits. */
  valuesOf(device, tick) {
    return this.recording[this.positionOf(device, tick)];
  }

  *createStatements() {
    yield `create table m (ts timestamp, ${definitions}) tags (device int, site int)`;
    for (let first = 0; first < this.devices; first += TABLES_PER_STATEMENT) {
      let sql = 'create table';
      for (
        let device = first;
        device < Math.min(first + TABLES_PER_STATEMENT, this.devices);
        device++
      )
        sql += ` d${device} using m tags (${device}, ${device % this.sites})`;
      yield sql;
    }
  }

  /** All rows in the order of time, as `{ sql, rows }`. */
  *inserts() {
    let [clauses, rows] = ['', 0];
    for (let from = 0; from < this.ticks; from += this.burst) {
      const to = Math.min(from + this.burst, this.ticks);
      for (let device = 0; device < this.devices; device++) {
        clauses += ` d${device} values`;
        for (let tick = from; tick < to; tick++, rows++)
          clauses += `(${this.timeOf(tick)},${this.texts[this.positionOf(device, tick)]})`;
        if (rows < ROWS_PER_REQUEST) continue;
        yield { sql: `insert into${clauses}`, rows };
        [clauses, rows] = ['', 0];
      }
    }
    if (rows > 0) yield { sql: `insert into${clauses}`, rows };
  }

  /** Statements that give DuckDB the same rows, in the order of devices and times. */
  *duckDbStatements() {
    yield `create table recording (place integer, ${definitions})`;
    yield `insert into recording values ${this.texts.map((text, i) => `(${i},${text})`).join(',')}`;
    yield `create table m (ts timestamp, ${definitions}, device integer, site integer)`;
    const step = Math.ceil(1_000_000 / this.ticks);
    for (let first = 0; first < this.devices; first += step)
      yield `insert into m
        select epoch_ms(${FIRST_MS} + tick * ${this.stepMs}), recording.* exclude (place), device, device % ${this.sites}
        from range(${first}, ${Math.min(first + step, this.devices)}) devices(device)
        cross join range(${this.ticks}) ticks(tick)
        join recording on place = (device * ${this.deviceOffset} + tick) % ${this.recording.length}
        order by device, tick`;
    yield 'checkpoint';
  }
}
