/** What is said of a name that no function has: people write those of other databases from habit. */
import { findFunction } from '../functions/table.ts';

/** What takes the place of functions of other databases. */
const INSTEAD: ReadonlyMap<string, string> = new Map(
  Object.entries({
    'avg(x)': ['average', 'mean'],
    'case when x is null then … else x end': ['coalesce', 'ifnull', 'isnull', 'nvl'],
    'case when … then … else … end': ['greatest', 'iif', 'least'],
    'ceil(x)': ['ceiling'],
    'diff(x)': ['delta', 'difference', 'lag', 'lead'],
    'last(x)': ['any_value', 'last_value', 'latest'],
    'length(x)': ['len', 'octet_length'],
    'now()': ['current_timestamp', 'getdate', 'sysdate'],
    'percentile(x, 50)': ['median'],
    'pow(x, y)': ['power'],
    'server_version()': ['version'],
    'stddev(x)': ['std', 'stddev_pop', 'stdev', 'variance'],
    'substr(x, from, length)': ['left', 'mid', 'right', 'substring'],
    'timediff(a, b, 1s)': ['datediff', 'timestampdiff'],
    'timetruncate(ts, 1d)': [
      'date',
      'date_bin',
      'date_format',
      'date_trunc',
      'time_bucket',
      'trunc',
    ],
    'to_iso8601(ts)': ['day', 'extract', 'from_unixtime', 'hour', 'month', 'to_char', 'year'],
    'to_unixtimestamp(text)': ['to_timestamp', 'unix_timestamp'],
  }).flatMap(([instead, names]) => names.map((name) => [name, instead])),
);

/** The sentence for a name that no function of single values has. */
export function noFunction(name: string): string {
  if (findFunction(name) !== undefined)
    return `${name} is an aggregate, which is not supported here yet: use it in having or in an outer query`;
  const instead = INSTEAD.get(name);
  return `there is no function ${name}${instead === undefined ? '' : `; ${instead} may do`}`;
}
