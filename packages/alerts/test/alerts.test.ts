/** Alert rules on whole servers, with mock webhooks. */
import { startCluster, startDnode, waitForLog, type LocalDnode } from '@tdnode/testcluster';
import { endPoint, refusal, sql, temporaryFolder, until, type SqlResponse } from '@tdnode/testkit';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { MockWebhook, targetLines } from './mock-webhook.ts';

type Row = Readonly<Record<string, unknown>>;

const hot = (db: string): string =>
  `select tbname, rack, last(v) as v from ${db}.meters partition by tbname having last(v) > 100`;

async function createMeters(dnode: LocalDnode, db: string, options = ''): Promise<void> {
  await sql(dnode, `create database ${db} ${options}`);
  await sql(
    dnode,
    `create table ${db}.meters (ts timestamp, v int) tags (site binary(16), rack int)`,
  );
  await sql(
    dnode,
    `create table ${db}.d1 using ${db}.meters tags ('north', 1) ${db}.d2 using ${db}.meters tags ('south', 2)`,
  );
}

/** Empty if the statement fails, as it may during a failover. */
async function rowsOf(dnode: LocalDnode, text: string, rule: string): Promise<Row[]> {
  const { head = [], data = [] } = await dnode.sql(text);
  return data
    .map((row) => Object.fromEntries(head.map((name, i) => [name, row[i]])))
    .filter((row) => row['alert_name'] === rule);
}

async function ruleOf(dnode: LocalDnode, rule: string): Promise<Row | undefined> {
  return (await rowsOf(dnode, 'show alerts', rule))[0];
}

function statesOf(dnode: LocalDnode, rule: string): Promise<Row[]> {
  return rowsOf(dnode, 'show alert states', rule);
}

/** Resolves when an evaluation that began after this call has ended. */
async function evaluatedAgain(dnode: LocalDnode, rule: string): Promise<void> {
  const text = `select count(*) from information_schema.ins_alerts where alert_name = '${rule}' and last_evaluation > ${dnode.clock.now()}`;
  await until(async () => expect((await dnode.sql(text)).data).toEqual([[1]]));
}

async function sqlAs(dnode: LocalDnode, user: string, body: string): Promise<SqlResponse> {
  const headers = { authorization: `Basic ${btoa(`${user}:password1`)}` };
  const response = await fetch(`${dnode.rest}/rest/sql`, { method: 'POST', headers, body });
  return (await response.json()) as SqlResponse;
}

async function metricsOf(dnode: LocalDnode): Promise<string[]> {
  const headers = { authorization: `Basic ${btoa('root:taosdata')}` };
  return (await (await fetch(`${dnode.rest}/metrics`, { headers })).text()).split('\n');
}

describe('one dnode', () => {
  const [chat, flaky, dead] = [new MockWebhook(), new MockWebhook(), new MockWebhook()];
  const backups = temporaryFolder('backups');
  let dnode: LocalDnode;

  beforeAll(async () => {
    await Promise.all([chat, flaky, dead].map((webhook) => webhook.start()));
    dead.status = 'none';
    const alertTarget = targetLines(
      `dead webhook http://${dead.host}/`,
      `chat webhook http://bot:s3cret%40@${chat.host}/hook?token=s3cret`,
      `flaky webhook http://bot:s3cret@${flaky.host}/s3cret`,
    );
    const backupTarget = `file://${backups}`;
    dnode = await startDnode({ alertTarget, backupTarget, alertRetries: 1, dropGrace: 86_400 });
    await createMeters(dnode, 'plain');
    await sql(dnode, `insert into plain.d1 values ('2026-01-01 00:00:00', 7)`);
  });
  afterAll(async () => {
    await dnode.kill();
    for (const webhook of [chat, flaky, dead]) webhook.close();
  });

  test('a series is pending, fires once and is resolved, whatever a dead target does', async () => {
    await createMeters(dnode, 'basic');
    const clauses = `labels (severity 'page') annotations (summary 'too hot') notify dead, chat`;
    await sql(dnode, `create alert hot every 1s for 2s ${clauses} as ${hot('basic')}`);
    await sql(dnode, `create alert slow every 1s for 1h notify chat as ${hot('basic')}`);
    await until(async () =>
      expect(await ruleOf(dnode, 'hot')).toMatchObject({
        status: 'ok',
        db_name: 'basic',
        user: 'root',
        interval_ms: 1000,
        for_ms: 2000,
        targets: 'dead,chat',
      }),
    );
    await sql(dnode, 'insert into basic.d1 values (now, 120) basic.d2 values (now, 20)');
    await until(async () =>
      expect(await ruleOf(dnode, 'slow')).toMatchObject({
        status: 'pending',
        pending: 1,
        firing: 0,
      }),
    );
    await until(() => expect(chat.eventsOf('hot')).toEqual(['firing d1']));
    const [firing] = chat.alertsOf('hot');
    expect(firing!.labels).toEqual({ alertname: 'hot', severity: 'page', tbname: 'd1', rack: '1' });
    expect(firing!.annotations).toEqual({ summary: 'too hot', v: '120' });
    const since = String((await statesOf(dnode, 'hot'))[0]!['active_since']);
    expect(Date.parse(firing!.startsAt) - Date.parse(`${since}Z`)).toBeGreaterThanOrEqual(2000);
    expect(chat.requests[0]).toMatchObject({
      url: '/hook?token=s3cret',
      headers: { authorization: `Basic ${btoa('bot:s3cret@')}` },
    });
    expect(await metricsOf(dnode)).toContain(
      'tdnode_alerts{db="basic",alert="hot",state="firing"} 1',
    );

    await sql(dnode, 'insert into basic.d1 values (now, 130)');
    await until(async () =>
      expect(await statesOf(dnode, 'hot')).toMatchObject([{ state: 'firing', value: '{"v":130}' }]),
    );
    await sql(dnode, 'insert into basic.d1 values (now + 1s, 10)');
    await until(() => expect(chat.eventsOf('hot')).toEqual(['firing d1', 'resolved d1']));
    await until(async () => expect(await ruleOf(dnode, 'slow')).toMatchObject({ status: 'ok' }));
    expect(chat.eventsOf('slow')).toEqual([]);
    await waitForLog(dnode, /user root at .*create alert hot/);
  });

  test.each(['ms', 'us', 'ns'])('no data finds old and empty tables, in %s', async (unit) => {
    const db = `quiet_${unit}`;
    await createMeters(dnode, db, `precision '${unit}'`);
    await sql(
      dnode,
      `create table ${db}.d3 using ${db}.meters tags (null, 3) ${db}.d4 using ${db}.meters tags ('east', 4)`,
    );
    await sql(
      dnode,
      `insert into ${db}.d1 values (now, 1) ${db}.d2 values ('2026-01-01 00:00:00', 1)`,
    );
    await sql(
      dnode,
      `create alert ${db} every 1s notify chat as no data from ${db}.meters where (rack < 3) or (site is null) for 1h`,
    );
    await until(() => expect(chat.eventsOf(db).toSorted()).toEqual(['firing d2', 'firing d3']));
    const states = (await statesOf(dnode, db)).map((row) =>
      [row['labels'], row['value']].join(' '),
    );
    expect(states.toSorted()).toEqual([
      expect.stringMatching(
        /"rack":"2","site":"south","tbname":"d2"} {"last_seen":"2026-01-01T00:00:00\.0+Z"}/,
      ),
      `{"alertname":"${db}","rack":"3","tbname":"d3"} {"last_seen":null}`,
    ]);
    await sql(dnode, `insert into ${db}.d3 values (now, null)`);
    await until(() => expect(chat.eventsOf(db).slice(2)).toEqual(['resolved d3']));
  });

  test('a label has a JSON string without quotes, and no data takes any tag names', async () => {
    await sql(dnode, 'create database named');
    await sql(dnode, 'create stable named.j (ts timestamp, v int) tags (info json)');
    await sql(
      dnode,
      `insert into named.j1 using named.j tags ('{"site":"north"}') values (now, 1)`,
    );
    await sql(dnode, 'create stable named.m (ts timestamp, v int) tags (`产线1` int, `工位1` int)');
    await sql(dnode, 'create table named.m1 using named.m tags (7, 8)');
    for (const [alertname, query, labels] of [
      [
        'of_json',
        `select info->'site' site, max(v) from named.j partition by info->'site'`,
        { site: 'north' },
      ],
      ['of_chinese', 'no data from named.m for 1s', { tbname: 'm1', _1: '7', column_3: '8' }],
    ] as const) {
      await sql(dnode, `create alert ${alertname} every 1h for 1h as ${query}`);
      await until(async () => expect(await statesOf(dnode, alertname)).toHaveLength(1));
      const [state] = await statesOf(dnode, alertname);
      expect(JSON.parse(String(state!['labels']))).toEqual({ alertname, ...labels });
    }
  });

  test('no data of one table fires as time passes', async () => {
    await sql(dnode, 'create database alerts');
    await sql(dnode, 'create table alerts.alert (`Time` timestamp, v int)');
    await sql(dnode, 'insert into alerts.alert values (now, 1)');
    await sql(
      dnode,
      'create alert single every 1s notify chat as no data from alerts.alert for 2s',
    );
    await until(() => expect(chat.eventsOf('single')).toEqual(['firing alert']));
  });

  test.each([
    ['select avg(v) from plain.meters group by rack', { rack: '1' }, { avg_v: 7 }],
    ['select tbname, max(v) from plain.meters group by tbname', { tbname: 'd1' }, { max_v: 7 }],
    ['select v, count(*) n from plain.meters partition by v', { v: '7' }, { n: 1 }],
    [
      'select * from plain.meters',
      { rack: '1', site: 'north' },
      { ts: '2026-01-01T00:00:00.000Z', v: 7 },
    ],
    [
      'select r, m from (select rack + 1 r, max(v) m from plain.meters partition by rack) where m > 0',
      { r: '2' },
      { m: 7 },
    ],
    [`select 'a' k, v from plain.d1 union select 'a', v from plain.d2`, { k: 'a' }, { v: 7 }],
    [
      'no data from plain.d2 for 1s',
      { rack: '2', site: 'south', tbname: 'd2' },
      { last_seen: null },
    ],
  ])('the labels and values of %s', async (query, labels, values) => {
    const alertname = `labels_${query.replaceAll(/\W/g, '')}`;
    await sql(dnode, `create alert ${alertname} every 1h for 1h as ${query}`);
    await until(async () => expect(await statesOf(dnode, alertname)).toHaveLength(1));
    const [state] = await statesOf(dnode, alertname);
    expect(JSON.parse(String(state!['labels']))).toEqual({ alertname, ...labels });
    expect(JSON.parse(String(state!['value']))).toEqual(values);
  });

  test.each([
    ['a every 999a as select * from plain.d1', 'every 999a: expected 1s to 365d'],
    ['a every 1s for 1n as select * from plain.d1', 'for 1n: expected 0s'],
    ['a every 1s notify pager as select * from plain.d1', 'no alertTarget pager'],
    [`a every 1s labels (alertname 'b') as select * from plain.d1`, 'alertname is always'],
    ['a every 1s as select nothing from plain.d1', 'invalid column name'],
    ['a every 1s as select * from plain.nothing', 'Table does not exist'],
    ['a every 1s as select v + 1, v - 1 from plain.d1', 'would both be the value v_1'],
    ['a every 1s as select 1', 'no database is in use'],
    ['a every 1s as no data from plain.meters where v > 1 for 1m', 'v is not a tag'],
    ['a every 1s as no data from plain.meters for 0s', 'no data for 0s'],
    ['a every 1s as no data from plain.nothing for 1m', 'no table plain.nothing'],
    ['a every 1s as no data from nothing.t for 1m', 'no database nothing'],
  ])('create alert %s is refused', async (rest, reason) => {
    expect(await refusal(dnode, `create alert ${rest}`)).toContain(reason);
  });

  test('a failing evaluation keeps the series, and dropping the rule resolves them', async () => {
    await createMeters(dnode, 'bad');
    await sql(dnode, 'insert into bad.d1 values (now - 1m, 1)');
    const create = 'bad every 1s notify chat as select tbname, site, v from bad.meters';
    await sql(dnode, `create alert ${create}`);
    await sql(dnode, `create alert if not exists ${create}`);
    expect(await refusal(dnode, `create alert ${create}`)).toContain('alert already exists');
    await until(() => expect(chat.eventsOf('bad')).toEqual(['firing d1']));
    await sql(dnode, 'insert into bad.d1 values (now, 2)');
    const failing = (cause: string): Row => ({
      status: 'failing',
      firing: 1,
      last_error: expect.stringContaining(cause),
    });
    await until(async () =>
      expect(await ruleOf(dnode, 'bad')).toMatchObject(failing('several rows have the labels')),
    );
    await sql(dnode, 'drop stable bad.meters');
    await until(async () => expect(await ruleOf(dnode, 'bad')).toMatchObject(failing('meters')));
    expect(chat.eventsOf('bad')).toEqual(['firing d1']);
    await sql(dnode, 'drop alert bad');
    await until(() => expect(chat.eventsOf('bad')).toEqual(['firing d1', 'resolved d1']));
    await sql(dnode, 'drop alert if exists bad');
    expect(await refusal(dnode, 'drop alert bad')).toContain('there is no alert bad');
  });

  test('retries are bounded, redirects are not followed, and no secret is shown', async () => {
    await createMeters(dnode, 'retry');
    flaky.status = 503;
    await sql(dnode, 'insert into retry.d1 values (now - 1m, 120)');
    await sql(dnode, `create alert retry every 1s notify flaky as ${hot('retry')}`);
    const dropped = 'tdnode_alert_notifications_dropped_total{target="flaky"}';
    await until(async () => expect(await metricsOf(dnode)).toContain(`${dropped} 1`));
    expect(await ruleOf(dnode, 'retry')).toMatchObject({
      status: 'firing',
      last_error: 'target flaky: the response has HTTP status 503',
    });
    flaky.status = 307;
    await sql(dnode, 'insert into retry.d2 values (now, 120)');
    await until(async () => expect(await metricsOf(dnode)).toContain(`${dropped} 2`));
    flaky.status = 200;
    await sql(dnode, 'insert into retry.d1 values (now, 1)');
    await until(() => expect(flaky.eventsOf('retry')).toEqual(['resolved d1']));
    await until(async () => expect(await ruleOf(dnode, 'retry')).toMatchObject({ last_error: '' }));
    expect(flaky.requests.map(({ status }) => status)).toEqual([503, 503, 307, 200]);
    await waitForLog(dnode, 'dropped 1 notifications of retry after 2 attempts');
    const variables = JSON.stringify(await sql(dnode, 'show variables'));
    await dnode.stop();
    expect(variables + dnode.log.text).not.toContain('s3cret');
    await dnode.start();
  });

  test('a rule needs the rights of its creator, now and later', async () => {
    await createMeters(dnode, 'owned');
    for (const [user, right] of [
      ['ann', 'all on owned'],
      ['bob', 'read on owned'],
      ['cy', 'all on plain'],
    ]) {
      await sql(dnode, `create user ${user} pass 'password1'`);
      await sql(dnode, `revoke all on *.* from ${user}`);
      await sql(dnode, `grant ${right}.* to ${user}`);
    }
    const create = 'create alert owned every 1s for 1h as no data from owned.meters for 1m';
    for (const user of ['bob', 'cy']) expect((await sqlAs(dnode, user, create)).code).toBe(771);
    expect((await sqlAs(dnode, 'ann', create)).status).toBe('succ');
    await until(async () =>
      expect(await ruleOf(dnode, 'owned')).toMatchObject({ user: 'ann', pending: 2 }),
    );
    expect((await sqlAs(dnode, 'bob', 'drop alert owned')).code).toBe(771);
    expect((await sqlAs(dnode, 'bob', 'show alerts')).rows).toBe(1);
    expect(
      (await sqlAs(dnode, 'bob', 'select * from information_schema.ins_alert_states')).rows,
    ).toBe(2);
    for (const text of ['show alerts', 'show alert states'])
      expect((await sqlAs(dnode, 'cy', text)).data!.map(([name]) => name)).not.toContain('owned');
    await sql(dnode, 'revoke read on owned.* from ann');
    await until(async () =>
      expect(await ruleOf(dnode, 'owned')).toMatchObject({ status: 'failing', pending: 2 }),
    );
    await sql(dnode, 'grant read on owned.* to ann');
    await until(async () =>
      expect(await ruleOf(dnode, 'owned')).toMatchObject({ status: 'pending' }),
    );
    await sql(dnode, 'drop user ann');
    await until(async () =>
      expect(await ruleOf(dnode, 'owned')).toMatchObject({
        status: 'failing',
        last_error: expect.stringContaining('no user ann'),
      }),
    );
  });

  test('series survive a restart, and rules follow their database through drop, undrop and restore', async () => {
    await createMeters(dnode, 'kept');
    await sql(dnode, 'insert into kept.d1 values (now, 120)');
    await sql(dnode, `create alert kept every 1s notify chat as ${hot('kept')}`);
    await until(() => expect(chat.eventsOf('kept')).toEqual(['firing d1']));
    await until(async () =>
      expect(await metricsOf(dnode)).toContain('tdnode_alert_queue_bytes{target="chat"} 0'),
    );
    const before = await statesOf(dnode, 'kept');
    await dnode.stop();
    await dnode.start();
    await evaluatedAgain(dnode, 'kept');
    expect(await statesOf(dnode, 'kept')).toEqual(before);
    await sql(dnode, 'backup database kept');
    const events = ['firing d1'];
    for (const text of ['undrop database kept', 'restore database kept']) {
      await sql(dnode, 'drop database kept');
      events.push('resolved d1');
      await until(() => expect(chat.eventsOf('kept')).toEqual(events));
      expect(await ruleOf(dnode, 'kept')).toBeUndefined();
      await sql(dnode, text);
      events.push('firing d1');
      await until(() => expect(chat.eventsOf('kept')).toEqual(events));
    }
    const copy = await sql(dnode, 'restore database kept as other');
    expect(JSON.stringify(copy)).toContain('alert kept is left out');
  });
});

test('a new mnode leader continues the series and delivers what the old one could not', async () => {
  const chat = await new MockWebhook().start();
  const alertTarget = `chat webhook http://${chat.host}/`;
  onTestFinished(() => chat.close());
  const cluster = await startCluster({ dnodes: 3, settings: { alertTarget, numOfMnodes: 3 } });
  const roles = async (): Promise<unknown[]> =>
    (await sql(cluster.first, 'show mnodes')).map((row) => row[2]).toSorted();
  await until(async () => expect(await roles()).toEqual(['master', 'slave', 'slave']));
  const [, leaderEndPoint] = (await sql(cluster.first, 'show mnodes')).find(
    (row) => row[2] === 'master',
  )!;
  const leader = cluster.dnodes.find((dnode) => endPoint(dnode) === leaderEndPoint)!;
  const other = cluster.dnodes.find((dnode) => dnode !== leader)!;
  await createMeters(other, 'd', 'replica 3 quorum 2');
  await sql(
    other,
    `insert into d.d1 values (now - 1m, 120) d.d3 using d.meters tags ('east', 3) values (now, 120)`,
  );
  await sql(other, `create alert hot every 1s as ${hot('d')}`);
  await sql(other, `create alert slow every 1s for 1h as ${hot('d')}`);
  await until(() => expect(chat.eventsOf('hot').toSorted()).toEqual(['firing d1', 'firing d3']));
  await until(async () =>
    expect((await Promise.all(cluster.dnodes.map(metricsOf))).flat()).toContain(
      'tdnode_alert_queue_bytes{target="chat"} 0',
    ),
  );

  chat.status = 503;
  await sql(other, 'insert into d.d1 values (now, 1) d.d2 values (now, 120)');
  const states = async (): Promise<string[]> =>
    [...(await statesOf(other, 'hot')), ...(await statesOf(other, 'slow'))]
      .map((row) => JSON.stringify(row))
      .toSorted();
  await evaluatedAgain(other, 'hot');
  await evaluatedAgain(other, 'slow');
  const before = await states();
  expect(before).toHaveLength(4);
  await leader.kill();
  chat.status = 200;

  // A request that was in flight at the kill may arrive twice.
  const later = (): Set<string> => new Set(chat.eventsOf('hot').slice(2));
  await until(() => expect(later()).toEqual(new Set(['firing d2', 'resolved d1'])));
  await until(async () =>
    expect(await ruleOf(other, 'hot')).toMatchObject({
      status: 'firing',
      last_evaluation: expect.any(String),
    }),
  );
  await until(async () =>
    expect(await ruleOf(other, 'slow')).toMatchObject({
      status: 'pending',
      last_evaluation: expect.any(String),
    }),
  );
  expect(await states()).toEqual(before);
  expect(later().size).toBe(2);
});
