/** Data that can be brought back: dropped objects, changes and backups. */
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import type { Live } from '../use-cluster.ts';
import { useHasOnlyTables } from '../use-may-write.ts';
import { BackupList } from './backup-list.tsx';
import { ChangeList } from './change-list.tsx';
import { DroppedList } from './dropped-list.tsx';

interface Props {
  readonly live: Live;
  readonly session: Session;
}

/** Only superusers see the backups. */
export function RecoveryPage({ live, session }: Props) {
  const words = useWords();
  const privilege = live.state?.here['dnode']?.privilege;
  if (useHasOnlyTables(session))
    return (
      <div class="recovery page">
        <h1>{words.pages.recovery}</h1>
        <p class="hint">{words.recovery.onlyTables}</p>
      </div>
    );
  return (
    <div class="recovery page">
      <h1>{words.pages.recovery}</h1>
      <DroppedList session={session} />
      <ChangeList session={session} />
      {privilege === 'super' ? (
        <BackupList session={session} databases={Object.keys(live.state!.databases)} />
      ) : (
        <p class="hint">{privilege === undefined ? '…' : words.backups.rootOnly}</p>
      )}
    </div>
  );
}
