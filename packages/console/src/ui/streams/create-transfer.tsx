/** The forms that create a source or a pipe. */
import { isUserDatabase } from '../../model/cluster-state.ts';
import { FORMATS, TIME_FORMS, createPipeSql, createSourceSql } from '../../model/transfers.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { ActionButton } from '../action-button.tsx';
import type { Action, Field } from '../action.tsx';
import { SourcePreview } from './source-preview.tsx';

interface Props {
  readonly dbs: readonly string[];
  readonly session: Session;
  readonly onDone: () => void;
}

function databaseField(label: string, dbs: readonly string[]): Field {
  const value = dbs.find(isUserDatabase) ?? dbs[0] ?? '';
  return { name: 'db', label, choices: dbs, value };
}

/** Its dialog can try the statement on live messages first. */
export function CreateSourceButton({ dbs, session, onDone }: Props) {
  const { name, database, newSource: words } = useWords().transfers;
  const action: Action = {
    title: words.title,
    help: words.help,
    fields: [
      { name: 'name', label: name },
      { name: 'broker', label: words.broker },
      { name: 'topic', label: words.topic, placeholder: 'plant/{site}/{device}' },
      databaseField(database, dbs),
      { name: 'supertable', label: words.supertable },
      {
        name: 'format',
        label: words.format,
        choices: FORMATS,
        labels: words.formats,
        value: FORMATS[0],
      },
      { name: 'time', label: words.time, placeholder: words.arrival, isOptional: true },
      {
        name: 'timeForm',
        label: words.timeForm,
        choices: TIME_FORMS,
        labels: words.timeForms,
        value: TIME_FORMS[0],
      },
      {
        name: 'clauses',
        label: words.clauses,
        placeholder: 'tags (id) columns (a.b as c)',
        isOptional: true,
      },
    ],
    sql: (values) => [createSourceSql(values)],
    showTrial: (values) => <SourcePreview sql={createSourceSql(values)} session={session} />,
    isWide: true,
    onDone,
  };
  return <ActionButton action={action} />;
}

/** Its dialog has a field for each clause of `create pipe`. */
export function CreatePipeButton({ dbs, onDone }: Props) {
  const { name, database, newPipe: words } = useWords().transfers;
  const optional = (key: keyof typeof words.defaults): Field => ({
    name: key,
    label: words[key],
    placeholder: words.defaults[key],
    isOptional: true,
  });
  const action: Action = {
    title: words.title,
    help: words.help,
    fields: [
      { name: 'name', label: name },
      databaseField(database, dbs),
      optional('supertable'),
      { name: 'target', label: words.target },
      ...(['targetDb', 'rate', 'tag', 'tagValue', 'prefix'] as const).map(optional),
      {
        name: 'deletes',
        label: words.deletes,
        choices: ['no', 'yes'],
        labels: words.deleteChoices,
        value: 'no',
      },
    ],
    sql: (values) => [createPipeSql(values)],
    isWide: true,
    onDone,
  };
  return <ActionButton action={action} />;
}
