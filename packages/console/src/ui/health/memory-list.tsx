/** How this dnode uses its memory limit. */
import type { MemoryPart } from '../../model/cluster-state.ts';
import { bytesText } from '../../model/format.ts';
import { useWords } from '../../words/choose.ts';
import { List, type ListColumn } from '../list.tsx';
import { useLiveListing, type Live } from '../use-cluster.ts';

type NamedPart = MemoryPart & { readonly name: string };

/** A row for the total and one for each part. */
export function MemoryList({ live }: { readonly live: Live }) {
  const { health } = useWords();
  const names: Readonly<Record<string, string>> = health.parts;
  const rows = Object.entries(live.state?.memory ?? {}).map(([name, part]) => ({ name, ...part }));
  const listing = useLiveListing(live, rows);
  const columns: ListColumn<NamedPart>[] = [
    { header: health.part, cell: ({ name }) => names[name] ?? name },
    { header: health.used, cell: ({ bytes }) => bytesText(bytes), isNumber: true },
    {
      header: health.limit,
      cell: ({ limit }) => (limit === undefined ? '–' : bytesText(limit)),
      isNumber: true,
    },
  ];
  return <List title={health.memory} listing={listing} columns={columns} empty="–" />;
}
