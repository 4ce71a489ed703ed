/** The tables that generated conditions read: a supertable `m`, and a list `active` for subqueries. */

/** The time of the row with id 0. Each further id is a second later. */
export const FIRST_MS = Date.UTC(2024, 2, 4);
/** The ids of the rows of `m`. */
export const IDS: readonly number[] = Array.from({ length: 24 }, (_, id) => id);
/** The values of the tag `site`, one for each child table. */
export const SITES: readonly string[] = ['North', 'north', "O'Hare", 'a\tb'];
/** The values of the column `note`. Many become another if they are read in a wrong way. */
export const NOTES: readonly string[] = [
  ...SITES,
  'a\\tb',
  'atb',
  '5%',
  '5\\%',
  '50',
  '"A" -- ?',
  '温',
];

const COLUMNS = 'ts timestamp, id int, note nchar(16), `Odd name` int, `温度` double';

function quoted(text: string): string {
  return `'${text.replaceAll('\\', '\\\\').replaceAll("'", "''")}'`;
}

function valuesOf(id: number): string {
  const note = id === 7 ? 'null' : quoted(NOTES[id % NOTES.length]!);
  return `${FIRST_MS + id * 1000}, ${id}, ${note}, ${id % 5}, ${(id % 7) - 2.5}`;
}

/** Writes all rows of `m` in a database. */
export function insertRows(db: string): string {
  const rows = IDS.map((id) => `${db}.t${id % SITES.length} values (${valuesOf(id)}, 0)`);
  return `insert into ${rows.join(' ')}`;
}

/** Creates a database with these tables, in any of TDengine's dialects. `m` is still empty. */
export function createTables(db: string): string[] {
  const active = IDS.filter((id) => id % 3 > 0).map(
    (id) => `(${valuesOf(id)}, ${quoted(SITES[(id >> 1) % SITES.length]!)})`,
  );
  return [
    `create database ${db} keep 36500 update 1`,
    `create table ${db}.m (${COLUMNS}, v int) tags (site varchar(16))`,
    ...SITES.map((site, i) => `create table ${db}.t${i} using ${db}.m tags (${quoted(site)})`),
    `create table ${db}.copies (ts timestamp, id int)`,
    `create table ${db}.active (${COLUMNS}, site varchar(16))`,
    `insert into ${db}.active values ${active.join(' ')}`,
  ];
}
