/** Random files with titles, units, ragged rows and several columns of times. Each loads exactly, or is refused with its cause. */
import { isFull } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { ImportError } from '../import-error.ts';
import { setUp } from '../testing/fake-import.ts';
import { randomFile, tableNameOf, type RandomFile } from '../testing/random-files.ts';
import { importCsv } from './import-csv.ts';

const FIRST_SEED = Number(process.env['TDNODE_SEED'] ?? 1);
const CASES = Number(process.env['TDNODE_CASES'] ?? (isFull ? 10_000 : 300));
const MAX_REFUSED_SHARE = 0.03;
const TIMEOUT_MS = 30_000 + CASES * 100;

/** The time of each row, followed by its measured values. */
function trueRows({ readings: { times, measured } }: RandomFile): (number | null)[][] {
  return times.map((ms, at) => [ms, ...measured.map(({ cells }) => cells[at] as number | null)]);
}

/** The same of the rows that an import has sent. */
function sentRows(
  { readings, sheet, schema }: RandomFile,
  statements: readonly string[],
): (number | null)[][] {
  const isUnnamed = !sheet.hasHeader && schema === null;
  const wanted = readings.measured.map((column, at) =>
    isUnnamed ? `c${at + 1}` : tableNameOf(column),
  );
  const inserts = statements.filter((sql) => sql.startsWith('insert'));
  return inserts.flatMap((sql) => {
    const [names = [], ...rows] = Array.from(sql.matchAll(/\(([^()]*)\)/g), ([, list]) =>
      list!.split(','),
    );
    const places = [0, ...wanted.map((name) => names.indexOf(name))];
    return rows.map((values) =>
      places.map((at) => (values[at] === 'NULL' ? null : Number(values[at]))),
    );
  });
}

/** Throws if the file is misread. */
async function outcomeOf(file: RandomFile): Promise<'loaded' | 'refused'> {
  const { job, statements } = setUp(file.data, {
    schema: file.schema,
    options: { overwrite: 'yes' },
  });
  const summary = await importCsv(job).catch((error: unknown) => {
    if (error instanceof ImportError) return error;
    throw error;
  });
  if (summary instanceof ImportError) {
    expect(statements).toEqual([]);
    expect(summary.message).toMatch(/set (?:skip=\d|time='\w)/);
    return 'refused';
  }
  const { times, devices } = file.readings;
  expect(sentRows(file, statements)).toEqual(trueRows(file));
  expect(summary).toMatchObject({ written: times.length / (devices ?? 1), betterTime: undefined });
  expect(summary.refused).toBeLessThanOrEqual(file.sheet.footers);
  return 'loaded';
}

test('random files load exactly, and few are refused', { timeout: TIMEOUT_MS }, async () => {
  const refusedSeeds: number[] = [];
  for (let seed = FIRST_SEED; seed < FIRST_SEED + CASES; seed++) {
    const file = await randomFile(seed);
    const outcome = await outcomeOf(file).catch((cause: unknown) => {
      const beginning = file.sheet.lines.slice(0, 10).map((line) => JSON.stringify(line));
      throw new Error(`seed ${seed}: ${file.format} for ${file.schema}\n${beginning.join('\n')}`, {
        cause,
      });
    });
    if (outcome === 'refused') refusedSeeds.push(seed);
  }
  expect(refusedSeeds.length, refusedSeeds.join()).toBeLessThanOrEqual(
    Math.ceil(CASES * MAX_REFUSED_SHARE),
  );
});
