import { Account, ResourcePool } from '@tdnode/common';
import { parseStatement, type CreateSource } from '@tdnode/sql';
import { pause } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { Decoder } from './decoder.ts';

/** Each row as `supertable,tags fields time`, or its reason. */
async function decode(clauses: string, sent: string | Buffer, topic = 'p/a'): Promise<string[]> {
  const rest = clauses.startsWith("'") ? clauses : `'p/{d}' into m ${clauses}`;
  const source = parseStatement(`create source s from b topic ${rest}`, {
    dialect: 2,
  }) as CreateSource;
  const payload = Buffer.from(sent);
  const message = {
    id: 1,
    qos: 1,
    topic,
    payload,
    bytes: payload.length,
    isRetained: false,
    receivedMs: 0,
  };
  const rows = await new Decoder(source, new Account()).decode(
    [message],
    async ([first]) => first!,
  );
  return rows.map((row) => {
    if (typeof row === 'string') return `rejected: ${row}`;
    const { measurement, tags } = row.series.key;
    const key = [measurement, ...tags.map((tag) => tag.join('='))];
    const fields = row.fields.map(
      ({ name, value, kind }) =>
        `${name}=${typeof value === 'string' ? `'${value}'` : value}${kind?.[0] ?? ''}`,
    );
    return `${key.join()} ${fields.join()}${Number.isNaN(row.seconds) ? '' : ` ${row.seconds}+${row.nanoseconds}`}`;
  });
}

test.each([
  ['', '\ufeff{"a":20,"b":{"c":true,"d":null},"e":"x"}\r\n\0', "m,d=a a=20,b_c=true,e='x'"],
  ['', '[{"a":1},{"b":2}]', 'm,d=a a=1|m,d=a b=2'],
  ['', '21.5', 'm,d=a value=21.5'],
  ['', '{"d":"a","__proto__":1,"":2}', 'm,d=a __proto__=1,=2'],
  ['', '{"d":"other"}', "m,d=a d='other'"],
  [
    '',
    '{"a":-9007199254740993,"b":"9007199254740993"}',
    "m,d=a a=-9007199254740993i,b='9007199254740993'",
  ],
  [
    '',
    '{"a":18446744073709551614,"b":1000000000000000}',
    'm,d=a a=18446744073709551614u,b=1000000000000000',
  ],
  ['', '{"a":[9007199254740993, {"b":null}]}', `m,d=a a='[9007199254740993,{"b":null}]'`],
  ['columns (*, a.* as p)', '{"a":[1,2],"b":3}', 'm,d=a b=3,p_0=1,p_1=2'],
  ['columns (*, a.b as c)', '{"a":{"b":1},"a_b":2}', 'm,d=a a_b=2,c=1'],
  ["columns ('x.pm2.5' as pm, missing, toString, d)", '{"x":{"pm2.5":4}}', "m pm=4,d='a'"],
  ['tags (x.id, n, d as dev)', '{"x":{"id":7,"v":1},"n":null}', 'm,dev=a,x_id=7 x_v=1'],
  ["'+/#' into `k_{k}`", '{"k":"b","v":1}', 'k_b,mqtt_topic=p/a v=1'],
  ["'$share/g/{all#}' into m", '1', 'm,all=p/a value=1'],
  [
    'time t as ms',
    '[{"t":1500,"v":1},{"t":-1,"v":1}]',
    'm,d=a v=1 1+500000000|m,d=a v=1 -1+999000000',
  ],
  ['time t as s', '{"t":1700000000.123,"v":1}', 'm,d=a v=1 1700000000+123000000'],
  ['time t as us', '{"t":"1700000000000001","v":1}', 'm,d=a v=1 1700000000+1000'],
  ['time t as ns', '{"t":1700000000123456789,"v":1}', 'm,d=a v=1 1700000000+123456789'],
  ['time t as iso', '{"t":"1970-01-01T01:00:01.000000002+01:00","v":1}', 'm,d=a v=1 1+2'],
  ["time t as iso timezone 'Asia/Tokyo'", '{"t":"1970-01-01 09:00:05","v":1}', 'm,d=a v=1 5+0'],
  ['time t as iso', '{"t":"1970-01-01T00:01Z","v":1}', 'm,d=a v=1 60+0'],
  ['time t as iso', '{"t":"19700101T010001.5+0100","v":1}', 'm,d=a v=1 1+500000000'],
  ['time t as iso', '{"t":"1970-01-01 01:00:01 +01","v":1}', 'm,d=a v=1 1+0'],
  ['format value', ' +21.50\n', 'm,d=a value=21.5'],
  ['format value', 'True', 'm,d=a value=true'],
  ['format value', '0x10', "m,d=a value='0x10'"],
  ["format value columns (value as '{d}')", 'ON', "m a='ON'"],
  [
    'format line precision s',
    'm,d=a a=1i 5\nn,t=x b="é",c=t\nm a=2i',
    "m,d=a a=1i 5+0|m,d=a,measurement=n,t=x b='é's,c=trueb|m,d=a a=2i",
  ],
])('%s reads %j', async (clauses, payload, rows) =>
  expect((await decode(clauses, payload)).join('|')).toBe(rows),
);

test.each([
  ['', ' ', 'is empty'],
  ['', Buffer.from('{"a":"\xe9"}', 'latin1'), 'not valid UTF-8'],
  ['', 'ON', 'need format value'],
  ['', '[]', 'no rows'],
  ['', '[1]', 'not an object'],
  ['', 'null', 'no value'],
  ['', '{"a":1e999}', 'beyond the range'],
  ['', '{"a":{"b":1},"a_b":2}', 'two fields would be the column "a_b"'],
  ['tags (id)', '{"v":1}', '"id" is missing'],
  ['tags (id)', '{"id":"\\udc00","v":1}', 'not valid Unicode'],
  ["table '{id}'", '{"id":"a\\n","v":1}', 'cannot be a name'],
  ['time t as s', '{"t":null,"v":1}', '"t" is null'],
  ['time t as s', '{"t":"","v":1}', 'not a number of s'],
  ['time t as iso', '{"t":"2024-01-01T00:00:00","v":1}', 'has no offset'],
  ['time t as iso', '{"t":"2024-02-30T00:00:00Z","v":1}', 'not a date'],
  ['format value', 'nan', 'not a finite number'],
  ['format line', 'm a', 'unable to parse'],
  ['format line', 'm,d=b a=1', 'duplicate tags'],
  ["'q/+' into m", '1', 'does not match q/+'],
])('%s rejects %j', async (clauses, payload, reason) => {
  expect(await decode(clauses, payload)).toEqual([expect.stringContaining(reason)]);
});

test('large inputs are rejected before they multiply', async () => {
  const members = Array.from({ length: 30_000 }, (_, i) => `"${i}":1`).join();
  const reasons = [
    decode('', `{"${'k'.repeat(500_000)}":{${members}}}`),
    decode('', `{${members}}`),
    decode('', `[${'{},'.repeat(50_000)}{}]`),
    decode('', '['.repeat(100_000) + ']'.repeat(100_000)),
    decode('', '9'.repeat(1_000_000)),
    decode('', '1', `p/${'a'.repeat(2000)}`),
    decode('format line', 'a\\\n'.repeat(100_000)),
  ];
  const expected = [
    'longer than 64',
    'more than 1023',
    '50001 rows',
    'nested',
    'range',
    'topic is longer',
    'too many invalid lines',
  ];
  expect((await Promise.all(reasons)).flat()).toEqual(
    expected.map((text) => expect.stringContaining(text)),
  );
});

test.each([
  [
    'tags (id)',
    '{"t":1,"p":[{"id":"x","v":1},{"id":"y","v":2,"t":2}]}',
    'm,d=a,id=x v=1 1+0|m,d=a,id=y v=2 2+0',
  ],
  ["columns (v as '{id}')", '{"t":1,"p":[{"id":"x","v":1},{"id":"y","v":2}]}', 'm,d=a x=1,y=2 1+0'],
  ['', '[{"t":1,"p":[5]},{"t":2,"p":[]}]', 'm,d=a value=5 1+0'],
  ['', '{"p":[]}', /^$/],
  ['', '{"t":1,"p":[{"id":"x"},{"id":"y"}]}', 'tell them apart'],
  ['', '{"p":{}}', '"p" is not an array'],
  ['columns (p)', '{"t":1,"p":[1]}', 'outside the rows'],
])('rows p %s: %s', async (clauses, sent, expected) => {
  expect((await decode(`rows p time t as s ${clauses}`, sent)).join('|')).toMatch(expected);
});

test.each([
  ['[{"t":1,"v":1},{"t":2,"v":2},{"t":1,"v":3}]', 'tell them apart'],
  ['[{"t":1,"v":1},{"t":1,"w":2},{"t":1,"v":1}]', /^m,d=a v=1,w=2 1\+0$/],
])('the objects of %s lose no value', async (sent, expected) => {
  expect((await decode('time t as s', sent)).join('|')).toMatch(expected);
});

test('Sparkplug is named', async () => {
  const [reason] = await decode(
    "'#' into m",
    Buffer.from([8, 0xff]),
    'spBv1.0/hall/DDATA/edge/pump',
  );
  expect(reason).toContain('Sparkplug B is not supported');
});

test('sources take turns to decode large messages', async () => {
  const pool = ResourcePool.of({ input: 1024 * 1024 });
  const source = parseStatement("create source s from b topic '#' into m", {
    dialect: 2,
  }) as CreateSource;
  const payload = Buffer.from(JSON.stringify(Array.from({ length: 2000 }, (_, v) => ({ v }))));
  const message = {
    id: 1,
    qos: 1,
    topic: 'a',
    payload,
    bytes: payload.length,
    isRetained: false,
    receivedMs: 0,
  };
  const events: string[] = [];
  const run = (name: string): Promise<void> =>
    new Decoder(source, new Account(pool)).decode([message], async () => {
      events.push(`${name} begins`);
      await pause();
      events.push(`${name} ends`);
    });
  await Promise.all([run('a'), run('b')]);
  expect(events).toEqual(['a begins', 'a ends', 'b begins', 'b ends']);
});
