import { useState } from 'preact/hooks';
import { quoteName, quoteText } from '../../model/quote.ts';
import { INTERNAL_USERS } from '../../model/rights.ts';
import type { Row } from '../../model/table.ts';
import { timeCell } from '../../model/time-text.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';
import { useOpenAction, type Action } from '../action.tsx';
import { List, matchingRows, useRows, type ListColumn } from '../list.tsx';
import { SearchField } from '../search-field.tsx';
import type { Live } from '../use-cluster.ts';
import { RightsList, privilegeText } from './rights-list.tsx';
import { TokenList } from './token-list.tsx';

interface Props {
  readonly live: Live;
  readonly session: Session;
}

const EVERY_MS = 15_000;
const PRIVILEGES = ['none', 'read', 'write'] as const;

function addUser({ people }: Words, onDone: () => void): Action {
  return {
    title: people.add,
    fields: [
      { name: 'name', label: people.name },
      { name: 'password', label: people.password, kind: 'password' },
      {
        name: 'right',
        label: people.right,
        choices: PRIVILEGES,
        labels: { ...people.privileges, write: people.privileges.writable },
        value: 'none',
      },
    ],
    sql: ({ name = '', password = '', right = 'none' }) => [
      `create user ${quoteName(name)} pass ${quoteText(password)} privilege ${right}`,
    ],
    onDone,
  };
}

function changePassword({ people }: Words, name: string): Action {
  return {
    title: `${people.change}: ${name}`,
    help: people.changeHelp,
    fields: [{ name: 'password', label: people.password, kind: 'password' }],
    sql: ({ password = '' }) => [`alter user ${quoteName(name)} pass ${quoteText(password)}`],
  };
}

function dropUser({ people, removal }: Words, name: string, onDone: () => void): Action {
  return {
    title: `${people.drop}: ${name}`,
    help: removal.final,
    sql: () => [`drop user ${quoteName(name)}`],
    isDangerous: true,
    onDone,
  };
}

/** Manages users, their privileges and their tokens. */
export function UsersPage({ live, session }: Props) {
  const words = useWords();
  const { people } = words;
  const act = useOpenAction();
  const listing = useRows(session, 'show users', EVERY_MS);
  const [search, setSearch] = useState('');
  const dbs = Object.keys(live.state?.databases ?? {});
  const isRoot = live.state?.here['dnode']?.privilege === 'super';
  const mayChange = (name: unknown): boolean => isRoot || name === session.user;
  const tools = (row: Row): preact.JSX.Element => {
    const name = String(row['name']);
    if (INTERNAL_USERS.has(name)) return <p class="buttons hint">{people.internal}</p>;
    return (
      <div class="buttons">
        {mayChange(name) && (
          <button type="button" onClick={() => act(changePassword(words, name))}>
            {people.change}
          </button>
        )}
        {isRoot && name !== 'root' && (
          <button type="button" onClick={() => act(dropUser(words, name, listing.reload))}>
            {people.drop}
          </button>
        )}
      </div>
    );
  };
  const names = (listing.rows ?? [])
    .map((row) => String(row['name']))
    .filter((name) => !INTERNAL_USERS.has(name));
  const columns: ListColumn<Row>[] = [
    { header: people.name, cell: (row) => row['name'] },
    { header: people.right, cell: (row) => privilegeText(people, row) },
    {
      header: people.since,
      cell: (row) => timeCell(row['create_time'], session.zone),
    },
    { header: '', cell: tools },
  ];
  return (
    <div class="people page">
      <header class="page-head">
        <h1>{words.pages.people}</h1>
        <SearchField label={people.search} onText={setSearch} />
      </header>
      <List
        title={people.users}
        listing={matchingRows(listing, search, ['name'])}
        columns={columns}
        empty={people.noMatch}
      >
        {isRoot && (
          <button type="button" onClick={() => act(addUser(words, listing.reload))}>
            {people.add}
          </button>
        )}
      </List>
      <RightsList
        session={session}
        isRoot={isRoot}
        users={names.filter((name) => name !== 'root')}
        dbs={dbs}
        search={search}
      />
      <TokenList session={session} isRoot={isRoot} users={names} dbs={dbs} search={search} />
    </div>
  );
}
