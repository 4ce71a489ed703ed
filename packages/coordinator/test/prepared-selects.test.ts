/**
 * A coordinator that has prepared a select gives the result of one that plans it anew, whatever
 * the literals, and whatever has changed since.
 */
import { errorMessageOf, seededRandom } from '@tdnode/common';
import { openWithTables, rowsOf } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const NOW = Date.UTC(2024, 5, 1, 12);
const HOUR = 3_600_000;
const ZEROS = { ms: '', us: '000', ns: '000000' };
const COLUMNS = 'ts timestamp, v int, f float, u bigint unsigned, s nchar(4), b bool';
const TAGS = 'g int, h binary(4), k float';

/** `#` stands for a table's number, `N` for an integer, `S` for a string, `T` and `D` for times. */
const SELECTS = [
  'select * from t# where ?',
  'select last_row(*) from `d`.t# where ?',
  '\n select count(*), max(v), min(u) from `st` where ? interval(1d)',
  'select count(*) from st where ? group by v',
  'select sum(v) from st where ? group by h',
  'select max(f) from t# where ts >= now - 9h and (?) interval(2h) fill(prev)',
];
const TESTS = [
  ...['v', 'f', 'u', 'g', 'k', 'b', 's'].map((name) => `${name} ~ N`),
  ...['s', 'h', 'v'].map((name) => `${name} = S`),
  ...['T', 'T', 'D', 'D + 1h', 'now - 3h', 'now - 1n'].map((time) => `ts ~ ${time}`),
  'f ~ 0.3',
  'v ~ 2.5',
  'k ~ 0.3',
  'v ~ -N',
  'N ~ v',
  'v between N and N',
  'h ~ S',
  'ts between T and D',
  'g in (N, N)',
  'h in (S, S)',
  'v in (N, N)',
  "tbname = 't#'",
];
const JUNCTIONS = ['?', '?', '? and ?', '? or ?', '(? or ? or ?) and ?', '? and ? or ?'];
const NUMBERS = '0 1 2 3 4 5 02 16777217 9007199254740993 99999999999999999999'.split(' ');
const STRINGS = ['', 'a', 'A', 'é', '1', 'null', 'too long'];

async function resultOf(coordinator, sql, session) {
  try {
    const context = { password: '', pathDb: 'd', clientAddress: '127.0.0.1', ...session };
    const { columns, batches } = await coordinator.execute(Buffer.from(sql), context);
    const rows = [];
    for await (const batch of batches) rows.push(...rowsOf(batch));
    return { columns, rows };
  } catch (error) {
    return { error: errorMessageOf(error) };
  }
}

function createTable(n, precision) {
  const rows = Array.from({ length: 8 }, (_, i) => {
    const values = `${(i + n) % 6}, ${[0.3, 2, 16777217][i % 3]}, ${NUMBERS[i + 1]}, '${STRINGS[i % 5]}', ${i % 2}`;
    return `(${NOW - i * HOUR}${ZEROS[precision]}, ${i === n ? 'null, null, null, null, null' : values})`;
  });
  const tags = n === 4 ? 'null, null, null' : `${n}, '${STRINGS[n]}', ${n === 0 ? 0.3 : n}`;
  return `insert into t${n} using st (g, h, k) tags (${tags}) (ts, v, f, u, s, b) values ${rows.join('')}`;
}

/** Each step leaves the tables in a state in which the next one succeeds. */
function changesOf(precision) {
  const create = [
    `create table st (${COLUMNS}) tags (${TAGS})`,
    ...[0, 1, 2, 3, 4].map((n) => createTable(n, precision)),
  ];
  return [
    create,
    ['alter table st add column w int'],
    ['alter table st modify column s nchar(9)'],
    ['revoke read on d.* from ann'],
    ['grant read on d.* to ann'],
    ['alter table st change tag g old'],
    ['alter table st add tag g binary(3)'],
    ['alter table st drop column v', 'alter table st add column v double'],
    ['drop table t1', 'create table t1 (ts timestamp, s int, v binary(4))'],
    ['drop table t1', createTable(1, precision)],
    ['alter table t2 set tag k = 3'],
    ['drop table st'],
  ];
}

function generatorOf(seed, precision) {
  const random = seededRandom(seed);
  const pick = (list) => list[Math.floor(random.next() * list.length)];
  const time = () => NOW - pick([0, 1, 3, 7, 9]) * HOUR;
  const literals = {
    '#': () => pick([0, 1, 2, 3, 4]),
    N: () => pick(NUMBERS),
    S: () => `'${pick(STRINGS)}'`,
    T: () => BigInt(`${time()}${ZEROS[precision]}`) + pick([0n, 0n, 1n, -1n]),
    D: () => `'${new Date(time()).toISOString().slice(0, pick([19, 19, 24, 10, 6, 0]))}'`,
  };
  return {
    shape: () =>
      pick(SELECTS)
        .replace('?', pick(JUNCTIONS))
        .replaceAll('?', () => pick(TESTS))
        .replaceAll('~', () => pick(['=', '<', '<=', '>', '>=', '<>'])),
    fill: (shape) => shape.replaceAll(/[#NSTD]/gu, (kind) => literals[kind]()),
    session: () => ({
      user: pick(['root', 'ann']),
      dialect: pick([2, 3]),
      timezone: pick(['UTC', 'Asia/Kolkata']),
    }),
  };
}

test.each(['ms', 'us', 'ns'])('prepared selects equal planned ones, in %s', async (precision) => {
  const { server } = await openWithTables(new ManualClock(NOW), `precision '${precision}'`);
  await server.sql("create user ann pass 'a long password'");
  await server.sql('revoke all on *.* from ann');
  await server.sql('grant read on d.* to ann');
  let preparedReads = 0;
  const query = (request) => {
    if (request.fragment.shape !== undefined) preparedReads++;
    return server.vnodes.query(request);
  };
  const preparing = server.newCoordinator({ vnodes: { ...server.vnodes, query } });
  const generate = generatorOf(
    Number(process.env['TDNODE_SEED'] ?? 0) + ZEROS[precision].length,
    precision,
  );
  const changes = changesOf(precision);
  changes.splice(1, 0, ['alter database d vgroups 2']);
  const cases = Array.from({ length: 40 }, () => [generate.shape(), generate.session()]);
  for (const [step, statements] of changes.entries()) {
    for (const statement of statements) await server.sql(statement);
    for (const [shape, usual] of cases)
      for (const session of [usual, step % 3 === 2 ? generate.session() : usual, usual]) {
        const sql = generate.fill(shape);
        // A statement with a comment is never prepared.
        const planned = await resultOf(server.coordinator, `${sql} /* */`, session);
        expect(await resultOf(preparing, sql, session), `${statements[0]}: ${sql}`).toEqual(
          planned,
        );
      }
  }
  expect(preparedReads).toBeGreaterThan(200);
  await server.close();
});
