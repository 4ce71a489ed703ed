import { quoteName } from '../../model/quote.ts';
import { INTERNAL_USERS, grantObject } from '../../model/rights.ts';
import type { Row } from '../../model/table.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';
import { useOpenAction } from '../action.tsx';
import { List, mapRows, matchingRows, useRows, type ListColumn } from '../list.tsx';
import { ALL, objectFields, objectSql, userField } from './rights-fields.ts';

interface Props {
  readonly session: Session;
  readonly isRoot: boolean;
  /** Users to whom privileges can be granted. */
  readonly users: readonly string[];
  readonly dbs: readonly string[];
  readonly search: string;
}

const EVERY_MS = 15_000;
const RIGHTS = ['read', 'insert', 'write', 'all'] as const;

function objectOf({ db_name: db, table_name: table, condition }: Row): string {
  const isAll = db === 'all' && !table;
  return grantObject(isAll ? ALL : String(db), String(table ?? ''), String(condition ?? ''));
}

/** Translates the privilege in a row of `show users` or `show user privileges`. */
export function privilegeText(people: Words['people'], { privilege }: Row): string {
  const names: Readonly<Record<string, string>> = people.privileges;
  return names[String(privilege)] ?? String(privilege);
}

/** Lists the grants on databases and tables, with grant and revoke actions for superusers. */
export function RightsList({ session, isRoot, users, dbs, search }: Props) {
  const { people } = useWords();
  const act = useOpenAction();
  const listing = useRows(session, 'show user privileges', EVERY_MS);
  const found = matchingRows(listing, search, ['user_name', 'db_name', 'table_name', 'condition']);
  const shown = mapRows(found, (rows) =>
    rows.filter((row) => !INTERNAL_USERS.has(row['user_name'])),
  );
  const grant = (): void =>
    act({
      title: people.grant,
      help: people.grantHelp,
      fields: [
        userField(people, users),
        {
          name: 'right',
          label: people.right,
          choices: RIGHTS,
          labels: people.privileges,
          value: 'read',
        },
        ...objectFields(people, dbs),
      ],
      sql: ({ user = '', right = '', ...object }) => [
        `grant ${right} on ${objectSql(object)} to ${user && quoteName(user)}`,
      ],
      onDone: listing.reload,
    });
  const revoke = (row: Row): void =>
    act({
      title: people.revoke,
      sql: () => [
        `revoke ${row['privilege']} on ${objectOf(row)} from ${quoteName(String(row['user_name']))}`,
      ],
      onDone: listing.reload,
    });
  const columns: ListColumn<Row>[] = [
    { header: people.user, cell: (row) => row['user_name'] },
    { header: people.right, cell: (row) => privilegeText(people, row) },
    { header: people.object, cell: objectOf },
    {
      header: '',
      cell: (row) =>
        isRoot &&
        users.includes(String(row['user_name'])) && (
          <button type="button" onClick={() => revoke(row)}>
            {people.revoke}
          </button>
        ),
    },
  ];
  return (
    <List
      title={people.rights}
      listing={shown}
      columns={columns}
      empty={search === '' ? '–' : people.noMatch}
    >
      {isRoot && users.length > 0 && (
        <button type="button" onClick={grant}>
          {people.grant}
        </button>
      )}
    </List>
  );
}
