/**
 * The Import page: drop or paste CSV or line protocol, preview it and write it, or copy a client
 * example.
 */
import type { TimeZone } from '@tdnode/common';
import { useMemo, useState } from 'preact/hooks';
import { countText } from '../../model/format.ts';
import { snippetsFor } from '../../model/snippets.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { SampleButton, type SampleProps } from '../start/sample-button.tsx';
import type { Live } from '../use-cluster.ts';
import { useMayManageDatabases } from '../use-may-write.ts';
import { ImportOptions, type OptionValues } from './import-options.tsx';
import { ImportFindings, ImportPreview } from './import-preview.tsx';
import { LinesPreview } from './lines-preview.tsx';
import { useImport, type ImportState } from './use-import.ts';
import { usePreview, type Preview } from './use-preview.ts';

interface Props {
  readonly live: Live;
  readonly session: Session;
}

/** The importer, for users who may write, and examples for programs. */
export function ImportPage({ live, session, onSample }: SampleProps) {
  const words = useWords();
  const mayCreate = useMayManageDatabases(session) === true;
  const mayWrite = live.state?.here['dnode']?.privilege !== 'readable';
  return (
    <div class="import page">
      <header>
        <h1>{words.pages.import}</h1>
        {mayCreate && <SampleButton live={live} session={session} onSample={onSample} />}
      </header>
      {mayWrite ? <Importer live={live} session={session} /> : <p>{words.import.readOnly}</p>}
      <Snippets user={session.user} />
    </div>
  );
}

interface Target {
  readonly db: string;
  readonly table: string;
}

/** Derives a table name from a file name. */
function tableOf({ name }: File): string {
  const base = name.replace(/\..*/u, '').toLowerCase();
  return base.replaceAll(/\W+/gu, '_') || 'imported';
}

function Importer({ live, session }: Props) {
  const words = useWords().import;
  const [text, setText] = useState('');
  const [target, setTarget] = useState<Target>({ db: '', table: 'imported' });
  const [file, setFile] = useState<File | undefined>(undefined);
  const [options, setOptions] = useState<OptionValues>({});
  const request = useMemo(
    () => ({ ...target, data: file ?? new Blob([text]), options }),
    [target, file, text, options],
  );
  const { preview, isCurrent } = usePreview(session, request);
  const { state, start, cancel, clear } = useImport(session);
  const setData = (typed: string, chosen?: File): void => {
    // Options describe one file. Text that keeps its first line is that file, edited.
    const isOther = chosen !== file || firstLine(typed) !== firstLine(text);
    if (isOther && request.data.size > 0) setOptions({});
    setFile(chosen);
    setText(typed);
    clear();
  };
  const take = (files: FileList | null | undefined): void => {
    const chosen = files?.[0];
    if (chosen === undefined) return;
    setData('', chosen);
    setTarget({ ...target, table: tableOf(chosen) });
  };
  const isLines = preview.kind === 'lines';
  const hasRows = isCurrent && mayHaveRows(preview);
  return (
    <section
      class="importer"
      onDragOver={(event) => event.preventDefault()}
      onDrop={(event) => {
        event.preventDefault();
        take(event.dataTransfer?.files);
      }}
    >
      <DataField text={text} file={file} onText={setData} />
      <div class="import-target">
        <label class="file">
          {words.file}
          <input
            type="file"
            accept=".csv,.tsv,.txt,.json,.jsonl,.ndjson,.parquet,.xlsx,.xlsm,.gz,.zip"
            onChange={({ currentTarget }) => take(currentTarget.files)}
          />
        </label>
        <TargetFields
          target={target}
          onTarget={setTarget}
          dbs={Object.keys(live.state?.databases ?? {})}
          hasTable={!isLines}
        />
        <button
          type="button"
          class="primary"
          disabled={!hasRows || target.db === '' || target.table === '' || state.kind === 'writing'}
          onClick={() => start(request, isLines ? preview.times.precision : undefined)}
        >
          {words.write}
        </button>
      </div>
      <ImportOptions values={options} onChange={setOptions} isNeeded={preview.kind === 'invalid'} />
      <Progress state={state} onCancel={cancel} />
      <PreviewView preview={preview} zone={session.zone} options={options} onOptions={setOptions} />
    </section>
  );
}

function firstLine(text: string): string {
  return text.trimStart().split('\n', 1)[0]!;
}

function mayHaveRows(preview: Preview): boolean {
  if (preview.kind !== 'table')
    return preview.kind === 'lines' && preview.times.precision !== undefined;
  return preview.table.written > 0 || !preview.table.isWhole;
}

function PreviewView({
  preview,
  zone,
  ...choices
}: {
  readonly zone: TimeZone;
  readonly preview: Preview;
  readonly options: OptionValues;
  readonly onOptions: (options: OptionValues) => void;
}) {
  if (preview.kind === 'table') return <ImportPreview preview={preview.table} {...choices} />;
  if (preview.kind === 'invalid') return <p class="trouble">{preview.reason}</p>;
  if (preview.kind !== 'lines') return null;
  const onPrecision = (unit: string): void =>
    choices.onOptions({ ...choices.options, time_unit: unit });
  return <LinesPreview times={preview.times} zone={zone} onPrecision={onPrecision} />;
}

function DataField({
  text,
  file,
  onText,
}: {
  readonly text: string;
  readonly file: File | undefined;
  readonly onText: (text: string) => void;
}) {
  const words = useWords().import;
  return (
    <label>
      {words.data}
      <textarea
        rows={8}
        spellcheck={false}
        placeholder={file?.name ?? words.placeholder}
        value={text}
        onInput={({ currentTarget }) => onText(currentTarget.value)}
      />
    </label>
  );
}

function TargetFields({
  target,
  onTarget,
  dbs,
  hasTable,
}: {
  readonly target: Target;
  readonly onTarget: (target: Target) => void;
  readonly dbs: readonly string[];
  readonly hasTable: boolean;
}) {
  const { import: words, firstSteps } = useWords();
  return (
    <>
      <label>
        {words.database}
        <input
          list="dbs"
          placeholder={firstSteps.anyDatabase}
          value={target.db}
          onInput={({ currentTarget }) => onTarget({ ...target, db: currentTarget.value.trim() })}
        />
        <datalist id="dbs">
          {dbs.map((name) => (
            <option key={name} value={name} />
          ))}
        </datalist>
      </label>
      {hasTable && (
        <label>
          {words.table}
          <input
            value={target.table}
            onInput={({ currentTarget }) =>
              onTarget({ ...target, table: currentTarget.value.trim() })
            }
          />
        </label>
      )}
    </>
  );
}

function Progress({
  state,
  onCancel,
}: {
  readonly state: ImportState;
  readonly onCancel: () => void;
}) {
  const words = useWords().import;
  switch (state.kind) {
    case 'nothing':
      return null;
    case 'writing':
      return (
        <div class="writing">
          <progress max={1} value={state.share} aria-label={words.write} />
          <span>{(state.isScan ? words.scanning : words.writing)(countText(state.rows))}</span>
          <button type="button" onClick={onCancel}>
            {words.stop}
          </button>
        </div>
      );
    case 'ended':
      return <Outcome state={state} />;
  }
}

function Outcome({ state }: { readonly state: Extract<ImportState, { readonly kind: 'ended' }> }) {
  const words = useWords().import;
  const { written, failure, summary } = state;
  const counts =
    summary === undefined || summary.read === written
      ? ''
      : words.counts(
          countText(summary.read),
          countText(summary.repeated),
          countText(summary.refused),
        );
  return (
    <>
      {failure === undefined ? (
        <p role="status">{words.done(countText(written)) + counts}</p>
      ) : (
        <p role="alert" class="trouble">
          {words.failed(countText(written), failure)}
        </p>
      )}
      {summary !== undefined && <ImportFindings summary={summary} />}
    </>
  );
}

function Snippets({ user }: { readonly user: string }) {
  const words = useWords().import;
  const snippets = snippetsFor(location.origin, user);
  const [chosen, setChosen] = useState('curl');
  return (
    <section class="snippets" id="import/programs">
      <h2>{words.programs}</h2>
      <fieldset class="choice">
        {Object.keys(snippets).map((name) => (
          <label key={name}>
            <input
              type="radio"
              name="tool"
              checked={name === chosen}
              onChange={() => setChosen(name)}
            />
            <span>{name}</span>
          </label>
        ))}
      </fieldset>
      <pre tabIndex={0}>{snippets[chosen]}</pre>
    </section>
  );
}
