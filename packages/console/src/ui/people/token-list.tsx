import { quoteName } from '../../model/quote.ts';
import type { Row } from '../../model/table.ts';
import { timeCell } from '../../model/time-text.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { useOpenAction } from '../action.tsx';
import { List, useRows, type ListColumn } from '../list.tsx';

interface Props {
  readonly session: Session;
  readonly isRoot: boolean;
  readonly users: readonly string[];
}

const EVERY_MS = 15_000;

/** Lists tokens, which are per-program logins that can be revoked individually. */
export function TokenList({ session, isRoot, users }: Props) {
  const { people } = useWords();
  const act = useOpenAction();
  const listing = useRows(session, 'show tokens', EVERY_MS);
  const create = (): void =>
    act({
      title: people.addToken,
      help: people.tokenHelp,
      fields: [
        { name: 'name', label: people.token },
        { name: 'user', label: people.name, choices: users, value: users[0] ?? '' },
        { name: 'days', label: people.days, value: '90' },
      ],
      sql: ({ name = '', user = '', days = '' }) => [
        `create token ${quoteName(name)} from user ${quoteName(user)} ttl ${days} days`,
      ],
      onDone: listing.reload,
    });
  const drop = (row: Row): void =>
    act({
      title: people.dropToken,
      sql: () => [`drop token ${quoteName(String(row['name']))}`],
      isDangerous: true,
      onDone: listing.reload,
    });
  const columns: ListColumn<Row>[] = [
    {
      header: people.token,
      cell: ({ name, inflow }) => (
        <>
          {name}
          {Boolean(inflow) && <div class="hint">{`for inflow ${inflow}`}</div>}
        </>
      ),
    },
    { header: people.user, cell: (row) => row['user'] },
    {
      header: people.until,
      cell: (row) => timeCell(row['expire_time'], session.zone),
    },
    {
      header: '',
      cell: (row) =>
        isRoot && (
          <button type="button" onClick={() => drop(row)}>
            {people.dropToken}
          </button>
        ),
    },
  ];
  return (
    <List title={people.tokens} listing={listing} columns={columns} empty={people.noTokens}>
      {isRoot && (
        <button type="button" onClick={create}>
          {people.addToken}
        </button>
      )}
    </List>
  );
}
