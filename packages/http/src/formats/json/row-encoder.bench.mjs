// Measures rows per second of (ts, float, int, float) on one core. Run it on the build: node
// row-encoder.bench.mjs
import { SqlType, f64Vector, timeZone } from '@tdnode/common';
import { RowEncoder } from '../../../dist/formats/json/row-encoder.js';

const ROWS = 4096;
const t0 = 1_500_000_000_000;
const make = (f) =>
  f64Vector(
    Float64Array.from({ length: ROWS }, (_, i) => f(i)),
    0,
  );
const batch = {
  rows: ROWS,
  columns: [
    make((i) => t0 + i * 1000),
    make((i) => Math.fround((9000 + ((i * 7919) % 4000)) / 1000)),
    make((i) => 210 + (i % 21)),
    make((i) => Math.fround(((i * 104_729) % 500) / 1000)),
  ],
};
const columns = ['TIMESTAMP', 'FLOAT', 'INT', process.argv[2] ?? 'FLOAT'].map((type) => ({
  name: 'c',
  type: SqlType[type],
  bytes: 8,
}));
const out = Buffer.allocUnsafe(65_536);
const rates = [];
for (let round = 0; round < 12; round++) {
  const encoder = new RowEncoder(columns, 'ms', { form: 'local', zone: timeZone('UTC') });
  const from = performance.now();
  for (let k = 0; k < 100; k++) {
    encoder.begin(batch);
    while (encoder.hasMore(ROWS)) encoder.encode(out, 0, ROWS);
  }
  rates.push((ROWS * 100) / (performance.now() - from) / 1000);
}
console.log(`${rates.sort((a, b) => a - b)[6].toFixed(2)} M rows/s (median of 12)`);
