import { quoteName } from '../../model/quote.ts';
import { INTERNAL_USERS } from '../../model/rights.ts';
import type { Row } from '../../model/table.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';
import { useOpenAction } from '../action.tsx';
import { List, mapRows, useRows, type ListColumn } from '../list.tsx';

interface Props {
  readonly session: Session;
  readonly isRoot: boolean;
  /** Users to whom privileges can be granted. */
  readonly users: readonly string[];
  readonly dbs: readonly string[];
}

const EVERY_MS = 15_000;
const ALL = '*';
const RIGHTS = ['read', 'write', 'all'] as const;

function databasesOf(row: Row): string {
  return row['db_name'] === 'all' ? ALL : quoteName(String(row['db_name']));
}

/** Translates the privilege in a row of `show users` or `show user privileges`. */
export function privilegeText(people: Words['people'], { privilege }: Row): string {
  const names: Readonly<Record<string, string>> = people.privileges;
  return names[String(privilege)] ?? String(privilege);
}

/** Lists per-database privileges, with grant and revoke actions for superusers. */
export function RightsList({ session, isRoot, users, dbs }: Props) {
  const { people } = useWords();
  const act = useOpenAction();
  const listing = useRows(session, 'show user privileges', EVERY_MS);
  const shown = mapRows(listing, (rows) =>
    rows.filter((row) => !INTERNAL_USERS.has(row['user_name'])),
  );
  const grant = (): void =>
    act({
      title: people.grant,
      help: people.grantHelp,
      fields: [
        { name: 'user', label: people.name, choices: users, value: users[0] ?? '' },
        {
          name: 'right',
          label: people.right,
          choices: RIGHTS,
          labels: people.privileges,
          value: 'read',
        },
        { name: 'db', label: people.database, choices: [...dbs, ALL], value: dbs[0] ?? ALL },
      ],
      sql: ({ user = '', right = '', db = ALL }) => [
        `grant ${right} on ${db === ALL ? ALL : quoteName(db)}.* to ${quoteName(user)}`,
      ],
      onDone: listing.reload,
    });
  const revoke = (row: Row): void =>
    act({
      title: people.revoke,
      sql: () => [
        `revoke ${row['privilege']} on ${databasesOf(row)}.* from ${quoteName(String(row['user_name']))}`,
      ],
      onDone: listing.reload,
    });
  const columns: ListColumn<Row>[] = [
    { header: people.user, cell: (row) => row['user_name'] },
    { header: people.right, cell: (row) => privilegeText(people, row) },
    { header: people.database, cell: (row) => databasesOf(row) },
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
    <List title={people.rights} listing={shown} columns={columns} empty="–">
      {isRoot && users.length > 0 && (
        <button type="button" onClick={grant}>
          {people.grant}
        </button>
      )}
    </List>
  );
}
