/** A table whose values are easily changed by an export and an import. */

const TEXTS = [
  [
    'NULL',
    'null',
    '',
    ' ',
    ' pad ',
    '\u3000wide\u00a0',
    '\ufeffmark',
    "'q'",
    "'90s",
    '"q"',
    'it\'s "so"',
  ],
  [
    String.raw`\\plc\a,b`,
    'end\\',
    String.raw`a\"b`,
    'a\r\nb\rc\nd',
    'a\tb;c|d',
    '=1+1',
    "'=1+1",
    '-5',
    '@x',
  ],
  ['#1', 'now', '007', 'n/a', '北京 👍'],
].flat();
const INTEGERS = ['9223372036854775807', '-9223372036854775807', '9007199254740993', 'null'];
const DOUBLES = [
  '0.30000000000000004',
  '1e-300',
  '1.7976931348623157e308',
  '5e-324',
  '1.234',
  'null',
];
/** In Berlin, 02:30 occurs twice on that day. */
const timeOf = (i: number): string => `'2021-10-31T0${i % 2}:30:${10 + i}.123456789Z'`;

/** The column definitions of that table. */
export const AWKWARD_COLUMNS =
  'ts timestamp, b binary(20), n nchar(20), i bigint, u bigint unsigned, d double, f float, o bool, t timestamp';

/** Its rows, as they follow `values`. */
export const AWKWARD_ROWS = [...TEXTS, null]
  .map((text, i) => {
    const string = text === null ? 'null' : `'${text.replaceAll(/['\\]/g, '\\$&')}'`;
    const time = timeOf(i - (i % 2)).replace('T00', `T0${i % 2}`);
    const others = [
      INTEGERS[i % 4],
      '18446744073709551614',
      DOUBLES[i % 6],
      '3.14159274',
      ['true', 'false', 'null'][i % 3],
    ];
    return `(${[time, string, string, ...others, i % 2 === 0 ? 'null' : timeOf(i)].join(',')})`;
  })
  .join(' ');
