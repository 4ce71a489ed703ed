// The tables of `peers`: readings of machines, a web log and trades. DuckDB generates their rows.
//
// A column is `[TDnode's type, ClickHouse's type, DuckDB's expression]`. Expressions may use `n`, the
// number of the row in the whole table, `child`, that of its child table, and the table's `draws`.

/** A midnight in UTC. */
export const START_MS = Date.UTC(2024, 0, 1);
export const DAY_MS = 86_400_000;
/** With `--small-tables`, the same rows lie in this many times the child tables. */
const SMALL_TABLE_FACTOR = 100;
const UNIFORM_STEPS = 2 ** 20;
/** Of ClickHouse's types for strings, the one that its manual advises for few distinct values. */
const LABEL = 'LowCardinality(String)';

/** From 0 to `count` - 1. It depends only on `seed` and `of`, so every engine gets the same rows. */
const integer = (count, seed, of = 'n') => `(hash(${of}, '${seed}') % ${count})::int`;
/** From 0 to 1. */
const uniform = (seed) => `(${integer(UNIFORM_STEPS, seed)} / ${UNIFORM_STEPS})`;
/** Like `integer`, but small values are far more frequent, as popular pages are. */
const skewed = (count, seed) => `floor(pow(${uniform(seed)}, 4) * ${count})::int`;
const element = (values, index) =>
  `[${values.map((value) => (typeof value === 'string' ? `'${value}'` : value))}][1 + ${index}]`;
const oneOf = (values, seed, of) => element(values, integer(values.length, seed, of));

const STATES = ['running', 'running', 'running', 'standby', 'cleaning', 'alarm'];
const SECTIONS = ['products', 'accounts', 'invoices', 'search', 'basket'];
const STATUSES = [200, 200, 200, 200, 200, 200, 301, 304, 404, 503];
const SYSTEMS = ['X11; Linux', 'Windows NT 10.0; x64', 'iPhone; Mobile', 'Android 15; Mobile'];

const TABLES = {
  readings: {
    children: 1200,
    rows: 6_000_000,
    days: 4,
    isRegular: true,
    draws: {},
    columns: {
      celsius: [
        'float',
        'Float32',
        `round(21 + 7 * sin(n / 240) + ${uniform('celsius')}, 1)::float`,
      ],
      watts: [
        'double',
        'Nullable(Float64)',
        `if(${integer(100, 'gap')} = 0, null, round(500 + 350 * sin(n / 90) + 40 * ${uniform('watts')}, 2))`,
      ],
      volts: ['int', 'Int32', `227 + ${integer(7, 'volts')}`],
      // A state lasts for 40 rows.
      mode: ['varchar(12)', LABEL, oneOf(STATES, 'mode', 'n // 40')],
    },
    tags: {
      machine: ['int', 'Int32', 'child'],
      plant: ['varchar(12)', LABEL, `'plant' || child % 60`],
      model: ['varchar(12)', LABEL, `'model' || child % 7`],
    },
  },
  hits: {
    children: 80,
    rows: 2_000_000,
    days: 1,
    draws: { page: skewed(15_000, 'page'), person: skewed(200_000, 'person') },
    columns: {
      url: ['varchar(48)', 'String', `'/shop/' || ${element(SECTIONS, 'page % 5')} || '/' || page`],
      status: ['smallint', 'Int16', `${oneOf(STATUSES, 'status')}::smallint`],
      bytes: ['int', 'Int32', `300 + ${skewed(80_000, 'bytes')}`],
      millis: ['float', 'Float32', `round(1 + 800 * pow(${uniform('millis')}, 6), 1)::float`],
      visitor: ['bigint', 'Int64', '5000000 + person::bigint'],
      address: [
        'varchar(16)',
        'String',
        `concat_ws('.', 10, person // 65536, person // 256 % 256, person % 256)`,
      ],
      agent: [
        'varchar(64)',
        LABEL,
        `'Mozilla/5.0 (' || ${element(SYSTEMS, 'person % 4')} || ') Engine/' || 90 + person % 25`,
      ],
    },
    tags: {
      host: ['varchar(12)', LABEL, `'host' || child`],
      region: ['varchar(12)', LABEL, `'region' || child % 4`],
    },
  },
  trades: {
    children: 100,
    rows: 2_000_000,
    days: 1 / 3,
    draws: {},
    columns: {
      price: [
        'double',
        'Float64',
        `round(40 + child % 100 + 2 * sin(n / 1200) + ${uniform('price')} / 4, 2)`,
      ],
      shares: ['int', 'Int32', `1 + ${skewed(1500, 'shares')}`],
      side: ['varchar(4)', LABEL, oneOf(['buy', 'sell'], 'side')],
      venue: ['varchar(4)', LABEL, `'V' || ${integer(8, 'venue')}`],
    },
    tags: { symbol: ['varchar(8)', LABEL, `'S' || child`] },
  },
};

/** One table at a size. The size changes how dense its rows are, but not the days that they span. */
class Table {
  #draws;
  #rowsPerChild;
  #stepMs;
  #isRegular;

  constructor(
    name,
    { children, rows, days, isRegular = false, draws, columns, tags },
    { scale, hasSmallTables },
  ) {
    this.name = name;
    this.columns = fieldsOf(columns);
    this.tags = fieldsOf(tags);
    this.children = hasSmallTables ? children * SMALL_TABLE_FACTOR : children;
    this.#draws = draws;
    this.#isRegular = isRegular;
    this.#rowsPerChild = Math.ceil((rows * scale) / this.children);
    this.#stepMs = Math.floor((days * DAY_MS) / this.#rowsPerChild);
    this.rows = this.children * this.#rowsPerChild;
  }

  /** DuckDB's select of some rows, by child table and time: `n`, `child`, `ms`, the columns and the tags. */
  select(from = 0, to = this.rows) {
    const draws = Object.entries(this.#draws).map(([name, sql]) => `${sql} as ${name}`);
    const numbers = ['n', `(n // ${this.#rowsPerChild})::int as child`, ...draws];
    const ms = `${START_MS} + n % ${this.#rowsPerChild} * ${this.#stepMs} + ${this.#offsetMs()}`;
    const fields = [...this.columns, ...this.tags].map(({ name, sql }) => `${sql} as ${name}`);
    return `select n, child, ${ms} as ms, ${fields}
      from (select ${numbers} from range(${from}, ${Math.min(to, this.rows)}) numbers(n))`;
  }

  /** Machines report at regular times, and events come at any. */
  #offsetMs() {
    return integer(this.#stepMs, 'time', this.#isRegular ? 'child' : 'n');
  }
}

function fieldsOf(declared) {
  return Object.entries(declared).map(([name, [type, clickhouseType, sql]]) => ({
    name,
    type,
    clickhouseType,
    sql,
  }));
}

/** All tables, with `scale` times their usual rows. */
export function tablesOf(size) {
  return Object.entries(TABLES).map(([name, table]) => new Table(name, table, size));
}
