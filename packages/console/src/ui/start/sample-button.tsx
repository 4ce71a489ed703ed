import { freeSampleName, sampleSchema } from '../../model/sample.ts';
import { loadSample } from '../../net/sample.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { useOpenAction } from '../action.tsx';
import type { Live } from '../use-cluster.ts';

/** The props of everything that offers the sample data. */
export interface SampleProps {
  readonly live: Live;
  readonly session: Session;
  /** Called with the name of the database once it is filled. */
  readonly onSample: (db: string) => void;
}

/** Opens the dialog that loads the sample data into a new database. */
export function SampleButton({
  live,
  session,
  onSample,
  isPrimary = false,
}: SampleProps & { readonly isPrimary?: boolean }) {
  const { sample } = useWords();
  const act = useOpenAction();
  const name = freeSampleName(Object.keys(live.state?.databases ?? {}));
  const open = (): void =>
    act({
      title: sample.load,
      help: sample.help,
      fields: [{ name: 'db', label: sample.database, value: name }],
      sql: ({ db = '' }) => [...sampleSchema(db.trim()), 'insert into …'],
      run: async ({ db = '' }) => {
        await loadSample(session, db.trim());
        onSample(db.trim());
      },
    });
  return (
    <button type="button" class={isPrimary ? 'primary' : ''} onClick={open}>
      {sample.load}
    </button>
  );
}
