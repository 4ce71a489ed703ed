import { quoteName } from '../../model/quote.ts';
import type { Row } from '../../model/table.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { useOpenAction } from '../action.tsx';
import { List, useRows, type ListColumn } from '../list.tsx';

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

/** Lists per-database privileges, with grant and revoke actions for superusers. */
export function RightsList({ session, isRoot, users, dbs }: Props) {
  const { people } = useWords();
  const act = useOpenAction();
  const listing = useRows(session, 'show user privileges', EVERY_MS);
  const grant = (): void =>
    act({
      title: people.grant,
      help: people.grantHelp,
      fields: [
        { name: 'user', label: people.name, choices: users, value: users[0] ?? '' },
        { name: 'right', label: people.right, choices: RIGHTS, value: 'read' },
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
    { header: people.name, cell: (row) => row['user_name'] },
    { header: people.right, cell: (row) => row['privilege'] },
    { header: people.database, cell: (row) => databasesOf(row) },
    {
      header: people.revoke,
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
    <List title={people.rights} listing={listing} columns={columns} empty="–">
      {isRoot && users.length > 0 && (
        <button type="button" onClick={grant}>
          {people.grant}
        </button>
      )}
    </List>
  );
}
