import { useState } from 'preact/hooks';
import { bytesText } from '../../model/format.ts';
import type { Row } from '../../model/table.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { List, mapRows, useRows, type ListColumn } from '../list.tsx';

interface Props {
  readonly session: Session;
}

const EVERY_MS = 3000;

/** The rows of `show cluster space`. They are loaded only while the section is open. */
export function DiskSpace({ session }: Props) {
  const [isOpen, setOpen] = useState(false);
  return (
    <details class="disk-space" onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>{useWords().space.question}</summary>
      {isOpen && <Purposes session={session} />}
    </details>
  );
}

function Purposes({ session }: Props) {
  const { space } = useWords();
  const listing = mapRows(useRows(session, 'show cluster space', EVERY_MS), (rows) =>
    rows.filter((row) => Number(row['bytes']) > 0 || row['note'] !== ''),
  );
  const column = (header: string, name: string): ListColumn<Row> => ({
    header,
    cell: (row) => String(row[name]),
  });
  const columns: ListColumn<Row>[] = [
    column('dnode', 'dnode'),
    column(space.folder, 'folder'),
    column(space.purpose, 'purpose'),
    { header: space.size, cell: (row) => bytesText(Number(row['bytes'])), isNumber: true },
    column(space.freedBy, 'freed_by'),
    column(space.note, 'note'),
  ];
  return <List title={space.title} listing={listing} columns={columns} empty={space.empty} />;
}
