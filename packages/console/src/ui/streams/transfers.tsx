import type { TransferKind } from '@tdnode/sql';
import { useState } from 'preact/hooks';
import { bytesText, countText, shortCount } from '../../model/format.ts';
import { quoteName } from '../../model/quote.ts';
import type { Row } from '../../model/table.ts';
import { faultsFirst } from '../../model/transfers.ts';
import type { Session } from '../../net/session.ts';
import { rowsOf } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import { ActionButton } from '../action-button.tsx';
import type { Action } from '../action.tsx';
import { mapRows, useRows, type ListColumn } from '../list.tsx';
import { LongList, Statement } from '../long-list.tsx';
import type { Live } from '../use-cluster.ts';
import { CreatePipeButton, CreateSourceButton } from './create-transfer.tsx';
import { PipeCheck } from './pipe-check.tsx';
import { RejectedMessages } from './rejected-messages.tsx';
import { LastError, Status, lagText } from './status.tsx';

const EVERY_MS = 2000;

interface Props {
  readonly kind: TransferKind;
  readonly live: Live;
  readonly session: Session;
}

/** Lists the sources or the pipes. Superusers can create and control them. */
export function Transfers({ kind, live, session }: Props) {
  const { transfers, streams } = useWords();
  const listing = useRows(session, `show ${kind}s`, EVERY_MS);
  const [inspected, setInspected] = useState<string>();
  const isSuper = live.state?.here['dnode']?.privilege === 'super';
  const dbs = Object.keys(live.state?.databases ?? {});
  const CreateButton = kind === 'source' ? CreateSourceButton : CreatePipeButton;
  const buttons = (row: Row, name = String(row['name'])) => (
    <div class="buttons">
      {kind === 'source' && (
        <button
          type="button"
          aria-label={transfers.rejectedTitle(name)}
          aria-expanded={name === inspected}
          onClick={() => setInspected(name === inspected ? undefined : name)}
        >
          {transfers.rejected}
        </button>
      )}
      {isSuper && <Controls kind={kind} row={row} session={session} onDone={listing.reload} />}
    </div>
  );
  const columns: ListColumn<Row>[] = [
    { header: transfers.name, cell: (row) => row['name'] },
    { header: streams.status, cell: (row) => <Status row={row} /> },
    { header: 'SQL', cell: (row) => <Description row={row} session={session} /> },
    { header: streams.lag, cell: lagText, isNumber: true },
    { header: transfers.rate, cell: (row) => <Rate row={row} />, isNumber: true },
    { header: '', cell: buttons },
  ];
  return (
    <>
      <div class="transfers">
        <LongList
          title={transfers[kind].title}
          listing={mapRows(listing, faultsFirst)}
          columns={columns}
          empty={transfers[kind].none}
        >
          {isSuper && <CreateButton dbs={dbs} session={session} onDone={listing.reload} />}
        </LongList>
      </div>
      {inspected !== undefined && listing.rows?.some(({ name }) => name === inspected) && (
        <RejectedMessages key={inspected} source={inspected} session={session} />
      )}
    </>
  );
}

function Description({ row, session }: { readonly row: Row; readonly session: Session }) {
  const { transfers } = useWords();
  const totals = (['messages', 'rows', 'rejected'] as const).map(
    (name) => row[name] && transfers.totals[name](countText(Number(row[name]))),
  );
  return (
    <>
      <Statement sql={row['sql']} facts={[row['db_name'], row['end_point'], ...totals]} />
      {row['detail'] !== '' && row['detail'] !== row['last_error'] && <p>{row['detail']}</p>}
      <LastError row={row} session={session} />
    </>
  );
}

function Rate({ row }: { readonly row: Row }) {
  const { transfers } = useWords();
  return (
    <>
      {transfers.rowsPerSecond(shortCount(Number(row['rows_per_second'])))}
      <div class="hint">{`${bytesText(Number(row['bytes_per_second']))}/s`}</div>
    </>
  );
}

function Controls({
  kind,
  row,
  session,
  onDone,
}: {
  readonly kind: TransferKind;
  readonly row: Row;
  readonly session: Session;
  readonly onDone: () => void;
}) {
  const { transfers } = useWords();
  const words = transfers[kind];
  const name = String(row['name']);
  const button = (verb: keyof typeof transfers.verbs, rest: Partial<Action>) => {
    const label = transfers.verbs[verb];
    const sql = () => [`${verb} ${kind} ${quoteName(name)}`];
    return (
      <ActionButton
        label={label}
        action={{ title: words.action(label, name), sql, onDone, ...rest }}
      />
    );
  };
  const order = (verb: 'replay' | 'discard') =>
    button(verb, {
      title: transfers.source.order(transfers.verbs[verb], name),
      help: transfers.source[verb],
      sql: () => [`alter source ${quoteName(name)} ${verb} rejected`],
      isDangerous: verb === 'discard',
    });
  const has = (count: 'kept' | 'lost') => row['status'] !== 'paused' && Number(row[count]) > 0;
  const toggle = row['status'] === 'paused' ? 'resume' : 'pause';
  return (
    <>
      {kind === 'pipe' &&
        button('check', {
          help: transfers.pipe.check,
          isWide: true,
          showResult: (table) => <PipeCheck rows={rowsOf(table)} session={session} />,
        })}
      {has('kept') && order('replay')}
      {(has('kept') || has('lost')) && order('discard')}
      {button(toggle, { help: words[toggle] })}
      {button('drop', { help: words.drop, isDangerous: true })}
    </>
  );
}
