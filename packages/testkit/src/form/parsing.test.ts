/**
 * Inside a server, statements are trees, which `build` of `@tdnode/sql` makes. SQL is parsed only where
 * its text arrives, because text that is put together and parsed again may mean something else.
 */
import { readFileSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { LAYERS } from './layers.ts';

const packages = path.resolve(import.meta.dirname, '../../..');
/** Clients have only text to send. */
const OUTSIDE_SERVER = /^(?:client|console|importer|sim|taos|taosdemo|taosdump|test\w+)$/u;

/** The sources of a server without comments, by path below `packages`. */
const files = Object.keys(LAYERS)
  .filter((name) => !OUTSIDE_SERVER.test(name))
  .flatMap((name) =>
    readdirSync(path.join(packages, name, 'src'), { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts') && !/\.(?:test|bench)\.ts$|\btesting\//u.test(file))
      .map((file) => ({
        name: `${name}/${file.replace(/\.ts$/u, '')}`,
        code: readFileSync(path.join(packages, name, 'src', file), 'utf8').replaceAll(
          /^ *(?:\/\*\*|\*|\/\/).*/gmu,
          '',
        ),
      })),
  );

function filesWith(pattern) {
  return files
    .filter(({ code }) => pattern.test(code))
    .map(({ name }) => name)
    .toSorted();
}

/** By the origin of their text. Any file may read a stored statement with `parseStored`. */
const PARSING = {
  client: [
    'coordinator/statements/trial',
    'coordinator/statements/statement-runner',
    'mqtt/preview',
    'postgres/insert/parse-insert',
    'postgres/statements/ordinary',
    'postgres/statements/parsed-text',
    'postgres/statements/words',
    'sql/prepared/bound-statement',
    'sql/prepared/prepared-insert',
    'websocket/prepared-statements',
  ],
  peer: ['mnode/mnode', 'coordinator/system/recorded-tables'],
  storage: [
    'jobs/job-service',
    'mnode/rights/grant-conditions',
    'mnode/sdb/stream-sources',
    'query/plan/stream-partitions',
    'sql/stored/parse-stored',
    'streams/bound-query',
  ],
  // The definitions of PostgreSQL's functions, whose arguments are put in as trees.
  constant: ['postgres/translate/translate'],
};

test('SQL is parsed only where it arrives from a client, a peer or storage', () => {
  const parsing = filesWith(
    /\bparse(?:Statement|ExpressionText|PrintedTableName|PreparedInsert)\b|\bnew ParseCache\b|\bnew Cursor\((?!this,)|\bextends Cursor\b/u,
  ).filter((name) => !/^sql\/(?:index$|parser\/|parse-cache\/)/u.test(name));
  expect(parsing).toEqual(Object.values(PARSING).flat().toSorted());
});

test('the parser gets no text that is composed or printed for it', () => {
  expect(filesWith(/\bparse(?:Statement|ExpressionText)\(\s*(?:['"`]|print)/u)).toEqual([]);
});

test('selects and corrections are composed as text only by these files', () => {
  const composing = filesWith(/`(?:select|delete|update) [^`$]*\$\{/u);
  // Functions have examples for the manual.
  const isPrinter = (name) => /^(?:sql\/printer|query\/functions|query\/scalar)\//u.test(name);
  expect(composing.filter((name) => !isPrinter(name))).toEqual(
    [
      // For the audit log, and for a user to run.
      'coordinator/history/window-delete',
      'coordinator/tables/remove',
      // The stored query of a rollup.
      'mnode/rollups/states',
      // Protocol adapters, which send SQL as a client does.
      'influxql/compile/rows',
      'influxql/delete',
      'influxql/show',
      'postgres/copy/parse-copy',
      'postgres/insert/computed-values',
    ].toSorted(),
  );
});
