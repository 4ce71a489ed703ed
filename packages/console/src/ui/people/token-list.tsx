import { quoteName } from '../../model/quote.ts';
import type { Row } from '../../model/table.ts';
import { timeCell } from '../../model/time-text.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';
import { useOpenAction, type Action } from '../action.tsx';
import { List, matchingRows, useRows, type ListColumn } from '../list.tsx';
import { objectFields, objectSql, userField } from './rights-fields.ts';

interface Props {
  readonly session: Session;
  readonly isRoot: boolean;
  readonly users: readonly string[];
  readonly dbs: readonly string[];
  readonly search: string;
}

const EVERY_MS = 15_000;
const UNLIMITED = 'unlimited';
const LIMITS = ['read', 'insert', 'read, insert', UNLIMITED] as const;

/** Unless the user chooses more, the token may only read one database. */
function createToken(
  people: Words['people'],
  users: readonly string[],
  dbs: readonly string[],
): Action {
  const isShown = ({ limit }: Readonly<Record<string, string>>): boolean => limit !== UNLIMITED;
  return {
    title: people.addToken,
    help: people.tokenHelp,
    isWide: true,
    fields: [
      { name: 'name', label: people.tokenName, placeholder: 'grafana' },
      userField(people, users),
      {
        name: 'limit',
        label: people.tokenMay,
        choices: LIMITS,
        labels: people.limits,
        value: 'read',
      },
      ...objectFields(people, dbs).map((field) => Object.assign(field, { isShown })),
      { name: 'days', label: people.days, value: '90' },
    ],
    sql({ name = '', user = '', limit, days = '', ...object }) {
      const [token, owner] = [name.trim(), user].map((one) => (one === '' ? '…' : quoteName(one)));
      const clause = limit === UNLIMITED ? '' : ` for ${limit} on ${objectSql(object)}`;
      return [`create token ${token} from user ${owner}${clause} ttl ${days} days`];
    },
  };
}

function limitText(people: Words['people'], { inflow, limited_to: limit }: Row): string {
  if (inflow) return `inflow ${inflow}`;
  return limit ? String(limit) : people.limits.unlimited;
}

/** Lists tokens, which are per-program logins that can be revoked individually. */
export function TokenList({ session, isRoot, users, dbs, search }: Props) {
  const { people } = useWords();
  const act = useOpenAction();
  const listing = useRows(session, 'show tokens', EVERY_MS);
  const create = (): void => act({ ...createToken(people, users, dbs), onDone: listing.reload });
  const drop = (row: Row): void =>
    act({
      title: people.dropToken,
      sql: () => [`drop token ${quoteName(String(row['name']))}`],
      isDangerous: true,
      onDone: listing.reload,
    });
  const columns: ListColumn<Row>[] = [
    { header: people.token, cell: (row) => row['name'] },
    { header: people.user, cell: (row) => row['user'] },
    { header: people.tokenMay, cell: (row) => limitText(people, row) },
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
    <List
      title={people.tokens}
      listing={matchingRows(listing, search, ['name', 'user', 'limited_to'])}
      columns={columns}
      empty={search === '' ? people.noTokens : people.noMatch}
    >
      {isRoot && (
        <button type="button" onClick={create}>
          {people.addToken}
        </button>
      )}
    </List>
  );
}
