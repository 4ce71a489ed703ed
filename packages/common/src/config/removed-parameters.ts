/** The parameters that the last release had and this one lacks. A line with one of them says what to do. */
import type { ConfigLine } from './line.ts';
import type { Finding } from './table/row.ts';

const NO_POSTGRES_RESULTS =
  "was removed, since PostgreSQL's clients always get PostgreSQL's results";

/** What to tell an operator who sets a removed parameter. Undefined for any other name. */
export function findingOfRemoved({ name, words }: Omit<ConfigLine, 'isCut'>): Finding | undefined {
  switch (name.toLowerCase()) {
    case 'doorthreads':
      return { level: 'warning', text: 'was renamed, the line is ignored: write httpWorkers' };
    case 'postgresresults':
      if (words[0] !== '0.3')
        return { level: 'warning', text: `${NO_POSTGRES_RESULTS}: remove the line` };
      // Results would change silently.
      return {
        level: 'error',
        text: `${NO_POSTGRES_RESULTS}: test your programs on release 0.7.0 with set postgres_results = postgres, and then remove the line`,
      };
    default:
      return undefined;
  }
}
