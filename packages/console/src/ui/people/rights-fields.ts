/** The inputs that the dialogs for grants and for tokens share. */
import { isUserDatabase } from '../../model/cluster-state.ts';
import { grantObject } from '../../model/rights.ts';
import type { Words } from '../../words/en.ts';
import type { Field } from '../action.tsx';

/** The choice that stands for all databases. */
export const ALL = '*';

/** The field for choosing a user. If there is exactly one besides root, that one is preselected. */
export function userField(people: Words['people'], users: readonly string[]): Field {
  const others = users.filter((name) => name !== 'root');
  const value = others.length === 1 ? others[0]! : '';
  return {
    name: 'user',
    label: people.user,
    choices: users,
    placeholder: people.chooseUser,
    value,
  };
}

/** The database, table and condition that a right applies to. */
export function objectFields(people: Words['people'], dbs: readonly string[]): Field[] {
  return [
    {
      name: 'db',
      label: people.database,
      choices: [...dbs, ALL],
      labels: { [ALL]: people.allDatabases },
      value: dbs.find(isUserDatabase) ?? ALL,
    },
    { name: 'table', label: people.table, placeholder: people.allTables, isOptional: true },
    {
      name: 'condition',
      label: people.condition,
      placeholder: people.noCondition,
      isOptional: true,
    },
  ];
}

/** The values of those fields as SQL. */
export function objectSql({
  db = ALL,
  table = '',
  condition = '',
}: Readonly<Record<string, string>>): string {
  return grantObject(db, table.trim(), condition);
}
