import type { ClusterState } from '../../model/cluster-state.ts';
import { bytesText } from '../../model/format.ts';
import { useWords } from '../../words/choose.ts';

interface Props {
  readonly state: ClusterState | undefined;
  readonly dnodeId: number | undefined;
}

/** Lists a dnode's data disks, unless it is offline. */
export function DiskList({ state, dnodeId }: Props) {
  const words = useWords().disks;
  const disks = Object.values(state?.disks ?? {}).filter(({ dnode }) => dnode === dnodeId);
  return (
    <ul class="disks" aria-label={words.title}>
      {disks.map(
        (disk) =>
          disk.state !== 'unknown' && (
            <li key={disk.folder} data-state={disk.state}>
              <p>
                {disk.folder}
                {disk.state !== 'ok' && <b> {words[disk.state](disk.reason)}</b>}
              </p>
              <p>
                {words.free(bytesText(disk.freeBytes), bytesText(disk.totalBytes))}
                {disk.state === 'ok' && ` · ${words.sync(disk.syncMs)}`}
                {disk.errors > 0 && ` · ${words.errors(disk.errors)}`}
              </p>
            </li>
          ),
      )}
    </ul>
  );
}
