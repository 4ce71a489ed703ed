/**
 * A user with grants on tables gets what root gets from a twin that has only those tables, through
 * every interface that reads, while tags, names and grants change. `TDNODE_SEED` picks another history.
 */
import { connect } from '@tdnode/client';
import { startCluster, startDnode, type LocalDnode } from '@tdnode/testcluster';
import { Dice, WITH_POSTGRES, isFull } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { logIn } from '../../postgres/test/logins.ts';
import { SocketClient } from '../../websocket/test/websocket-client.ts';
import { Login, createUser, type Dialect } from './login.ts';

const FIRST_SEED = Number(process.env['TDNODE_SEED'] ?? 1);
const SEEDS = Array.from({ length: isFull ? 10 : 1 }, (_, i) => FIRST_SEED + i);
const STEPS = 5;
const CHILDREN = 10;
const T = 1_700_000_000_000;
const HOUR = 3_600_000;
const SITES = ['north', 'North', 'south', 'east', null];

interface Child {
  readonly id: number;
  name: string;
  site: string | null;
  floor: number;
}

/** Each condition with its meaning. */
const CONDITIONS: Readonly<Record<string, (child: Child) => boolean>> = {
  "site = 'north'": ({ site }) => site === 'north',
  'site = current_user()': ({ site }) => site === 'east',
  "site <> 'south' and floor < 2": ({ site, floor }) =>
    site !== null && site !== 'south' && floor < 2,
  "site in ('south', 'east') or floor = 0": ({ site, floor }) =>
    site === 'south' || site === 'east' || floor === 0,
  'site is null': ({ site }) => site === null,
  "site like 'no%'": ({ site }) => /^no/iu.test(site ?? ''),
  'floor % 2 = 1': ({ floor }) => floor % 2 === 1,
  "tbname = 'c3'": ({ name }) => name === 'c3',
  "site = 'nowhere'": () => false,
};

const SCHEMA = [
  'create database d keep 36500 vgroups 3 cachelast 1',
  'create table m (ts timestamp, `value` double, n int) tags (site nchar(8), floor int)',
  'create tsma hourly on m function (count(*), sum(n), max(n)) interval(1h)',
  'create view busy as select tbname as device, n from m where n > 20',
];
const NORMAL_TABLE = [
  'create table notes (ts timestamp, n int)',
  `insert into notes values (${T}, 1)`,
];

/** No two rows have the same time or value, so that every query has one answer. */
function insertOf({ id, name, site, floor }: Child): string {
  const rows = [0, 1, 2].map((i) => `(${T + i * HOUR + id * 1000}, ${id + i / 4}, ${id * 3 + i})`);
  const tags = `${site === null ? 'null' : `'${site}'`}, ${floor}`;
  return `insert into ${name} using m tags (${tags}) values ${rows.join('')}`;
}

/** What the real cluster has, and which of it is granted. Each change returns its statement. */
class Model {
  readonly #dice: Dice;
  readonly children: Child[];
  /** One stays throughout, since the twin has the supertable. */
  readonly #conditions = new Set(["site = 'nowhere'"]);
  readonly #named = new Set<Child>();
  hasNotes = false;

  constructor(dice: Dice) {
    this.#dice = dice;
    this.children = Array.from({ length: CHILDREN }, (_, id) => this.#newChild(id));
  }

  get permitted(): Child[] {
    const tests = [...this.#conditions].map((condition) => CONDITIONS[condition]!);
    return this.children.filter(
      (child) => this.#named.has(child) || tests.some((meets) => meets(child)),
    );
  }

  changes(): string[] {
    const [retagged, renamed, named] = this.#dice.shuffled(this.children);
    const added = this.#newChild(this.children.length);
    this.children.push(added);
    return [
      insertOf(added),
      this.#retag(retagged!),
      this.#rename(renamed!),
      ...this.#toggleCondition(),
      ...this.#toggleCondition(),
      ...(this.#dice.oneIn(2) ? this.#grantChild(named!) : []),
      ...(this.#dice.oneIn(2) ? [this.#toggleNotes()] : []),
      ...(this.#dice.oneIn(2) ? ['flush database d'] : []),
    ];
  }

  #newChild(id: number): Child {
    return { id, name: `c${id}`, site: this.#dice.pick(SITES)!, floor: this.#dice.below(4) };
  }

  #retag(child: Child): string {
    child.site = this.#dice.pick(SITES.slice(0, -1))!;
    return this.#dice.oneIn(2)
      ? `alter table ${child.name} set tag site = '${child.site}'`
      : `update m set site = '${child.site}' where tbname = '${child.name}'`;
  }

  #rename(child: Child): string {
    const { name } = child;
    child.name = `${name}x`;
    return `alter table ${name} rename to ${child.name}`;
  }

  #toggleCondition(): string[] {
    const condition = this.#dice.pick(Object.keys(CONDITIONS).slice(0, -1))!;
    if (this.#conditions.delete(condition))
      return [`revoke read on d.m with ${condition} from east`];
    this.#conditions.add(condition);
    return [`grant read on d.m with ${condition} to east`];
  }

  #grantChild(child: Child): string[] {
    if (this.#named.delete(child)) return [`revoke read on d.${child.name} from east`];
    this.#named.add(child);
    return [`grant read on d.${child.name} to east`];
  }

  #toggleNotes(): string {
    this.hasNotes = !this.hasNotes;
    return this.hasNotes ? 'grant read on d.notes to east' : 'revoke read on d.notes from east';
  }
}

const QUERIES = [
  'select * from m',
  'select count(*), sum(n), min(n), max(n) from m',
  "select count(*) from m where site = 'south' or floor > 1",
  'select count(*) from m group by tbname',
  'select avg(n) from m group by site',
  `select count(*), sum(n) from m where ts >= ${T - HOUR} and ts < ${T + 9 * HOUR} interval(1h)`,
  'select last_row(*) from m',
  'select last(n) from m group by tbname',
  'select tbname, site from m',
  'select count(tbname) from m',
  'select distinct site from m',
  "select n from m where tbname in ('c1', 'c2', 'c3')",
  'select top(n, 3) from m',
  'select * from m order by ts desc limit 2',
  'select count(*) from (select n from m)',
  'select a.n, b.n from m a, m b where a.ts = b.ts and a.floor = b.floor',
  'select n from m union all select n from notes',
  'select * from others',
  'describe others',
  'show create table others',
];
const QUERIES_OF_DIALECT_3 = [
  'select tags tbname, floor from m',
  'select tbname, count(*) from m partition by tbname',
  'select tbname, last_row(n) from m partition by tbname order by tbname limit 3',
  'select (select max(n) from m), exists (select 1 from m where floor = 3)',
  'with x as (select site, sum(n) as s from m group by site) select max(s) from x',
  'select n, row_number() over (order by n) from m',
  'select tbname from m where n not in (select n from m where floor = 1)',
  'select 1 / (n - n), cast(site as int) from m',
  'show table tags from m',
  'select table_name, stable_name, type from information_schema.ins_tables',
  'select stable_name from information_schema.ins_stables',
  'select name, ntables from information_schema.ins_databases',
  'select table_name, tag_name, tag_value from information_schema.ins_tags',
  'select table_name, col_name from information_schema.ins_columns',
  'select table_name from information_schema.tables',
  'select table_name, column_name from information_schema.columns',
  'select coalesce(sum(`tables`), 0) from information_schema.ins_vgroups',
];
/** It adds groups for the tables without rows, and has its own lists. */
const QUERIES_OF_DIALECT_3_3 = [
  'select tbname, count(*) from m where n < 0 group by tbname',
  'select site, count(*) from m where n > 9 partition by site',
  'select distinct tbname from m',
  'show tables',
  'show stables',
  'show databases',
];
/** The lists, with their columns that are no ids or times. */
const LISTS: Readonly<Record<string, readonly string[]>> = {
  'show tables': ['table_name', 'stable_name'],
  'show child tables': ['table_name'],
  'show normal tables': ['table_name'],
  "show tables like 'c1%'": ['table_name'],
  'show stables': ['name', 'tables'],
  'show databases': ['name', 'ntables'],
};
const INFLUXQL = [
  'select * from m',
  'select sum(n) from m group by site',
  'select count(n) from /.*/',
  'show measurements',
  'show series',
  'show tag keys',
  'show field keys',
  'show tag values with key = site',
];
const POSTGRESQL = [
  'select site, count(*) from m group by 1',
  'select n from d.m where floor = $1',
  "select relname from pg_class where relnamespace = 'd'::regnamespace and relkind <> 'v'",
  "select table_name from information_schema.tables where table_schema = 'd' and table_type <> 'VIEW'",
];

const sorted = (rows: readonly unknown[]): string[] =>
  rows.map((row) => JSON.stringify(row)).toSorted();

/** Connects through each interface. The result asks all questions, and returns the answers by question. */
async function openProbe(dnode: LocalDnode, login: Login) {
  const { user, password } = login;
  const { client: postgres } = await logIn(dnode, user, password, { database: 'd' });
  const library = await connect(dnode.rest, {
    user,
    password,
    database: 'd',
    dialect: 3,
    bigintAsNumber: true,
  });
  const socket = await SocketClient.open(dnode.rest);
  onTestFinished(async () => {
    socket.close();
    await library.close();
  });
  await socket.request('conn', { user, password, db: 'd' });

  const overRest = async (text: string, dialect: Dialect, columns?: readonly string[]) => {
    const { error, head, rows } = await login.ask(text, dialect);
    const kept = columns?.map((name) => head.indexOf(name)) ?? head.map((_, at) => at);
    return [error, ...sorted(rows.map((row) => kept.map((at) => row[at])))];
  };
  const overSocket = async (text: string) => {
    const { id, message } = await socket.request('query', { sql: text });
    // The head has the time that the fetch took.
    return typeof id === 'number' && id > 0
      ? (await socket.fetch(id)).subarray(50).toString('hex')
      : message;
  };

  return async (names: readonly string[]): Promise<Record<string, unknown>> => {
    const answers: Record<string, unknown> = {};
    const byName = names.flatMap((name) => [
      `select * from ${name}`,
      `select last(n) from ${name}`,
      `describe ${name}`,
      `show create table ${name}`,
      `show tags from ${name}`,
    ]);
    for (const text of QUERIES) answers[`dialect 2: ${text}`] = await overRest(text, 2);
    for (const text of [...QUERIES, ...QUERIES_OF_DIALECT_3, ...byName])
      answers[text] = await overRest(text, 3);
    for (const text of QUERIES_OF_DIALECT_3_3)
      answers[`dialect 3.3: ${text}`] = await overRest(text, 3.3);
    for (const [text, columns] of Object.entries(LISTS))
      answers[text] = await overRest(text, 2, columns);
    for (const text of INFLUXQL) answers[`InfluxQL: ${text}`] = await login.influx('d', text);
    for (const text of POSTGRESQL) {
      const { rows } = await postgres.query(text, text.includes('$1') ? [1] : []);
      answers[`PostgreSQL: ${text}`] = sorted(rows);
    }
    for (const text of ['select n, site from m order by n', `select n from ${names[0]}`])
      answers[`WebSocket: ${text}`] = await overSocket(text);
    answers['connect()'] = sorted(await library.query('select n from m where floor < ?', [3]));
    answers['remote read'] = sorted([await login.remoteRead('d', ['__name__', '=~', '.+'])].flat());
    answers['Grafana'] = (
      await login.post('/grafana/query', '[{"refId":"A","sql":"select sum(n) from d.m"}]')
    ).text;
    return answers;
  };
}

/** The views have no twin: the user's is not granted, and is tested in grants.sim.test.ts. */
async function rebuildTwin(twin: Login, model: Model): Promise<void> {
  await twin.run('drop database if exists d', ...SCHEMA.slice(0, 2));
  await twin.run(...model.permitted.map(insertOf), ...(model.hasNotes ? NORMAL_TABLE : []));
}

test.each(SEEDS)('seed %i', async (seed) => {
  const cluster = await startCluster({
    dnodes: 2,
    settings: { ...WITH_POSTGRES, numOfMnodes: 1 },
  });
  const twinDnode = await startDnode(WITH_POSTGRES, cluster.clock);
  const [root, twin] = [new Login(cluster.first, 'root'), new Login(twinDnode, 'root')];
  const dice = new Dice(seed);
  const model = new Model(dice);
  await root.run(...SCHEMA, ...NORMAL_TABLE, ...model.children.map(insertOf));
  await root.run(
    'create table others (ts timestamp, `value` double, n int) tags (site nchar(8))',
    `insert into other using others tags ('north') values (${T}, 1, 1)`,
    'create database elsewhere',
  );
  await createUser(cluster.first, 'east', "read on d.m with site = 'nowhere'");
  await rebuildTwin(twin, model);
  // The user is on the dnode without the mnode, so that all calls are encoded.
  const second = cluster.dnodes[1]!;
  const probe = await openProbe(second, new Login(second, 'east'));
  const probeTwin = await openProbe(twinDnode, twin);

  const counts = new Set<number>();
  for (let step = 0; step < STEPS; step++) {
    const changes = model.changes();
    await root.run(...changes);
    await rebuildTwin(twin, model);
    const names = [
      ...dice
        .shuffled(model.children)
        .slice(0, 3)
        .map(({ name }) => name),
      'notes',
      'other',
    ];
    const expected = await probeTwin(names);
    expect(await probe(names), changes.join('; ')).toEqual(expected);
    counts.add(model.permitted.length);
  }
  expect(counts.size, 'the history changes what is permitted').toBeGreaterThan(1);
});
