/** A view, topic or alert of a generated condition has the rows of its select, also after a restore. */
import { connect } from '@tdnode/client';
import {
  WITH_POSTGRES,
  conditionTables,
  generateCondition,
  isFull,
  objectsOf,
  until,
} from '@tdnode/testkit';
import pg from 'pg';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { startTool } from './tool.ts';

const FIRST_SEED = Number(process.env['TDNODE_SEED'] ?? 1);
const CASES = Number(process.env['TDNODE_CASES'] ?? (isFull ? 60 : 10));
const HEADS = {
  view: (name) => `create view ${name} as select id from m`,
  topic: (name) => `create topic ${name} as select id from m`,
  stable: (name) => `create topic ${name} as stable m`,
  alert: (name) => `create alert ${name} every 1h as select distinct id from m`,
};
/** A topic also takes this row, which shows that it has delivered all others. */
const LAST_ID = 99;

const { dnode, run, dump, read } = await startTool(WITH_POSTGRES);
afterEach(() => run('drop database if exists d', 'drop database if exists e'));

function sorted(rows) {
  return rows.map(({ id }) => Number(id)).toSorted((a, b) => a - b);
}

async function open(dialect) {
  const db = await connect(dnode.rest, { database: 'd', dialect });
  onTestFinished(() => db.close());
  return db;
}

/** Returns a function that runs a statement, and returns its rows. */
async function clientOf(syntax) {
  if (syntax !== 'postgres') {
    const db = await open(syntax);
    return (text, values) => db.query(text, values);
  }
  const client = new pg.Client({ connectionString: dnode.postgresUrl() });
  await client.connect();
  onTestFinished(() => client.end());
  await client.query('use d');
  return async (text) => (await client.query(text)).rows;
}

/** Stores statements of each kind, and returns them with the ids that their selects find. */
async function store(syntax) {
  const query = await clientOf(syntax);
  const stored = [];
  for (let seed = FIRST_SEED; seed < FIRST_SEED + CASES; seed++)
    for (const [kind, headOf] of Object.entries(HEADS)) {
      const isTopic = kind === 'topic' || kind === 'stable';
      const form = { syntax, hasSubqueries: !isTopic, hasParameters: syntax !== 'postgres' };
      const { text, values } = generateCondition(seed, form);
      const name = `${kind}${seed}`;
      await query(`${headOf(name)} where ${text}${isTopic ? ` or id = ${LAST_ID}` : ''}`, values);
      const ids = sorted(await query(`select id from m where ${text}`, values));
      stored.push({ kind, name, ids, message: `seed ${seed}, ${kind}: ${text}` });
    }
  return stored;
}

async function rowsOfTopic(reader, topic, db) {
  const feed = await reader.subscribe({ topic });
  await run(conditionTables.insertRows(db), `insert into ${db}.t0 (ts, id) values (0, ${LAST_ID})`);
  const found = [];
  for await (const { rows } of feed) {
    found.push(...rows.filter(({ id }) => id !== LAST_ID));
    if (rows.some(({ id }) => id === LAST_ID)) break;
  }
  return found;
}

async function rowsOfAlert(name) {
  await until(async () => {
    const rule = (await objectsOf(dnode, 'show alerts')).find(
      ({ alert_name }) => alert_name === name,
    );
    return rule.status !== 'waiting';
  });
  const states = await objectsOf(dnode, 'show alert states');
  return states
    .filter(({ alert_name }) => alert_name === name)
    .map(({ labels }) => JSON.parse(labels));
}

async function expectRows(stored, db) {
  const reader = await open(3);
  const rowsOf = {
    view: (name) => reader.query(`select id from ${db}.${name}`),
    alert: rowsOfAlert,
    topic: (name) => rowsOfTopic(reader, name, db),
    stable: (name) => rowsOfTopic(reader, name, db),
  };
  for (const [kind, rowsNamed] of Object.entries(rowsOf))
    for (const { name, ids, message } of stored.filter((one) => one.kind === kind))
      expect(sorted(await rowsNamed(name)), message).toEqual(ids);
}

test.each([2, 3, 3.3, 'postgres'])('the syntax of %s', async (syntax) => {
  await run(...conditionTables.createTables('d'), conditionTables.insertRows('d'));
  const stored = await store(syntax);
  const folder = await dump('d');
  await expectRows(stored, 'd');
  await run('drop database d');
  expect((await read(folder)).problems).toEqual([]);
  await expectRows(stored, 'd');
  await run('drop database d');
  expect((await read(folder, '--rename', 'd=e')).problems).toEqual([]);
  await expectRows(stored, 'e');
});
