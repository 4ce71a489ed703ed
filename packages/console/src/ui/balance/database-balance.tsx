/** One database's shares and moves, and the plan of `explain balance` with the button that carries it out. */
import { balanceOf, type Load, type Step } from '../../model/balance.ts';
import type { Vnode } from '../../model/cluster-state.ts';
import { bytesText, countText } from '../../model/format.ts';
import { quoteName } from '../../model/quote.ts';
import type { Row } from '../../model/table.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';
import { useOpenAction } from '../action.tsx';
import { List, mapRows, useRows, type ListColumn } from '../list.tsx';
import type { Live } from '../use-cluster.ts';

interface Props {
  readonly db: string;
  readonly live: Live;
  readonly session: Session;
  readonly onStarted: () => void;
}

const EVERY_MS = 3000;

function stepText({ balance }: Words, step: Step): string {
  if (step.kind === 'split') return balance.split(step.parts, step.dnodes);
  return step.kind === 'move' ? balance.move(step.from, step.to) : step.text;
}

/** The columns that vgroups and dnodes share. A full bar is twice the mean, or the largest skew if that is more. */
function loadColumns(
  { balance, cluster }: Words,
  loads: readonly Load[],
  vnodesOf: (id: number) => readonly Vnode[],
): ListColumn<Load>[] {
  const size = ({ id, bytes }: Load): string => {
    const rows = vnodesOf(id).reduce((sum, vnode) => sum + vnode.rows, 0);
    return bytes === 0 && rows > 0 ? balance.unflushed(countText(rows)) : bytesText(bytes);
  };
  const most = Math.max(2, ...loads.map(({ skew }) => skew));
  return [
    { header: cluster.tables, cell: ({ tables }) => countText(tables), isNumber: true },
    { header: balance.size, cell: size, isNumber: true },
    { header: balance.rate, cell: ({ rowsPerSecond }) => countText(rowsPerSecond), isNumber: true },
    {
      header: balance.skew,
      cell: ({ skew }) => (
        <div class="share">
          <progress value={skew} max={most} aria-hidden="true" />
          {`${skew.toFixed(2)} ×`}
        </div>
      ),
    },
  ];
}

/** A dnode's part of the database, from the rows of `show cluster balance`. */
function shareColumns({ balance }: Words, shares: readonly Row[]): ListColumn<Load>[] {
  const column = (header: string, name: string): ListColumn<Load> => ({
    header,
    cell: ({ id }) => {
      const row = shares.find((one) => Number(one['dnode']) === id);
      return row === undefined ? '' : `${Number(row[name]).toFixed(1)} %`;
    },
    isNumber: true,
  });
  return [
    column(balance.bytesShare, 'bytes_percent'),
    column(balance.writesShare, 'writes_percent'),
    column(balance.fairShare, 'fair_percent'),
  ];
}

/** For the rows of `show cluster moves`. */
function moveColumns({ balance, jobs }: Words): ListColumn<Row>[] {
  const column = (header: string, name: string): ListColumn<Row> => ({
    header,
    cell: (row) => String(row[name]),
  });
  return [
    column('vgroup', 'vgroup'),
    column(balance.step, 'action'),
    column(balance.from, 'from_dnode'),
    column(balance.to, 'to_dnode'),
    { header: balance.size, cell: (row) => bytesText(Number(row['bytes'])), isNumber: true },
    column(jobs.state, 'state'),
    column(balance.reason, 'reason'),
    column(balance.waitsFor, 'waits_for'),
  ];
}

function StartButton({ db, live, onStarted }: Omit<Props, 'session'>) {
  const { balance } = useWords();
  const act = useOpenAction();
  if (live.state?.here['dnode']?.privilege !== 'super')
    return <p class="hint">{balance.onlySuper}</p>;
  const start = (): void =>
    act({
      title: balance.startFor(db),
      help: balance.startHelp,
      sql: () => [`balance database ${quoteName(db)} async`],
      hidesResult: true,
      onDone: onStarted,
    });
  return (
    <button type="button" class="primary" onClick={start}>
      {balance.start}
    </button>
  );
}

/** Calls `onStarted` when the balancing job has been submitted. */
export function DatabaseBalance({ db, live, session, onStarted }: Props) {
  const words = useWords();
  const { balance } = words;
  const listing = useRows(session, `explain balance database ${quoteName(db)}`, EVERY_MS);
  const { vgroups, dnodes, steps } = balanceOf(listing.rows ?? []);
  const own = (rows: readonly Row[]): Row[] => rows.filter((row) => row['db_name'] === db);
  const shares = mapRows(useRows(session, 'show cluster balance', EVERY_MS), own);
  const moves = mapRows(useRows(session, 'show cluster moves', EVERY_MS), own);
  const status = shares.errorMessage || String(shares.rows?.[0]?.['status'] ?? '');
  const vnodes = Object.values(live.state?.vnodes ?? {}).filter((vnode) => vnode.db === db);
  const ofDnodes: ListColumn<Load>[] = [
    { header: 'dnode', cell: ({ id }) => id },
    { header: words.cluster.endPoint, cell: ({ id }) => live.state?.dnodes[id]?.endPoint },
    ...loadColumns(words, dnodes, (id) => vnodes.filter(({ dnode }) => dnode === id)),
    ...shareColumns(words, shares.rows ?? []),
  ];
  const ofVgroups: ListColumn<Load>[] = [
    { header: 'vgroup', cell: ({ id }) => id },
    { header: balance.onDnodes, cell: (load) => load.dnodes },
    ...loadColumns(words, vgroups, (id) =>
      vnodes.filter(({ vgId, role }) => vgId === id && role === 'master'),
    ),
  ];
  const ofSteps: ListColumn<Step>[] = [
    { header: 'vgroup', cell: ({ vgId }) => vgId },
    { header: balance.step, cell: (step) => stepText(words, step) },
  ];
  return (
    <>
      <List
        title={balance.dnodes}
        listing={mapRows(listing, () => dnodes)}
        columns={ofDnodes}
        empty={balance.noVgroups}
      >
        <p class="hint">{balance.skewHelp}</p>
      </List>
      <List
        title={balance.moves}
        listing={moves}
        columns={moveColumns(words)}
        empty={balance.noMoves}
      >
        <p class="hint">{status}</p>
      </List>
      <List
        title={balance.vgroups}
        listing={mapRows(listing, () => vgroups)}
        columns={ofVgroups}
        empty={balance.noVgroups}
      />
      <List
        title={balance.plan}
        listing={mapRows(listing, () => steps)}
        columns={ofSteps}
        empty={balance.noSteps}
      >
        {steps.length > 0 && <StartButton db={db} live={live} onStarted={onStarted} />}
      </List>
    </>
  );
}
