import { expect, test } from 'vitest';
import {
  MAX_LINK_LENGTH,
  isQueryLink,
  queryLink,
  readQueryLink,
  type LinkedQuery,
  type QuerySettings,
} from './query-link.ts';

const PLAIN: QuerySettings = { db: undefined, dialect: undefined, zone: 'UTC', range: undefined };
const FULL: LinkedQuery = {
  text: '-- 电表 😀\nselect *, \'100% + &v=1#\', "<b>\\" from `a b`\twhere ts >= $from;\n',
  settings: {
    db: 'a b&c',
    dialect: 33,
    zone: 'Asia/Shanghai',
    range: { kind: 'between', from: -5000, to: 1_700_000_000_123 },
  },
};

test.each<LinkedQuery>([
  FULL,
  { text: 'select 1', settings: PLAIN },
  { text: '$step', settings: { ...PLAIN, dialect: 2, range: { kind: 'last', ms: 90_500 } } },
  { text: 'select now', settings: { ...PLAIN, zone: '+08:00' } },
])('a link gives back its query: $text', (query) => {
  const { hash } = new URL(`http://host/${queryLink(query)}`);
  expect(isQueryLink(hash)).toBe(true);
  expect(readQueryLink(hash)).toEqual({ kind: 'query', ...query });
});

test('a link has no character that ends a URL in a message', () => {
  expect(queryLink(FULL)).toMatch(/^#[\w/?=&%+.-]+$/u);
});

test('a link that is cut short anywhere is refused', () => {
  const link = queryLink(FULL);
  for (let end = '#query/link'.length; end < link.length; end++)
    expect(readQueryLink(link.slice(0, end))).toEqual({ kind: 'damaged' });
});

test('a range that was dragged in a chart loses its fractions of a millisecond', () => {
  const range = { kind: 'between', from: 10.2, to: 10.7 } as const;
  const read = readQueryLink(queryLink({ text: '$from', settings: { ...PLAIN, range } }));
  expect(read).toMatchObject({ settings: { range: { from: 10, to: 10 } } });
});

test.each([
  ['sql=+&tz=UTC', 'sql'],
  ['tz=UTC', 'sql'],
  ['sql=x', 'tz'],
  ['sql=x&tz=Mars/Olympus', 'tz'],
  ['sql=x&tz=UTC+call+this+number', 'tz'],
  ['sql=x&tz=UTC&db=', 'db'],
  ['sql=x&tz=UTC&db=..', 'db'],
  ['sql=x&tz=UTC&db=a%E2%80%AEb', 'db'],
  [`sql=x&tz=UTC&db=${'d'.repeat(201)}`, 'db'],
  ['sql=x&tz=UTC&dialect=4', 'dialect'],
  ['sql=x&tz=UTC&last=0', 'last'],
  ['sql=x&tz=UTC&last=1e3', 'last'],
  ['sql=x&tz=UTC&last=9999999999999999', 'last'],
  ['sql=x&tz=UTC&to=5', 'from'],
  ['sql=x&tz=UTC&from=6&to=5', 'to'],
  ['sql=x&tz=UTC&from=6&to=9999999999999999', 'to'],
])('%s has an invalid %s', (search, parameter) => {
  expect(readQueryLink(`#query/link?${search}&v=1`)).toEqual({ kind: 'invalid', parameter });
});

test.each([
  ['damaged', 'sql=%E7%94&tz=UTC&v=1'],
  ['damaged', 'sql=100%&tz=UTC&v=1'],
  ['newer', 'sql=x&tz=UTC&v=2'],
  ['tooLong', `sql=${'x'.repeat(MAX_LINK_LENGTH)}&tz=UTC&v=1`],
])('a link is refused as %s', (kind, search) => {
  expect(readQueryLink(`#query/link?${search}`)).toEqual({ kind });
});

test.each(['', '#query', '#query/supertable?db=a&name=b'])('"%s" is no such link', (hash) => {
  expect(isQueryLink(hash)).toBe(false);
});
