/**
 * The preview of a CSV import: its columns with editable types and tags, its first rows, and the
 * rows that would be lost.
 */
import type { ImportPreview as Preview, ImportSummary, TimeSummary } from '@tdnode/importer';
import { countText } from '../../model/format.ts';
import { useWords } from '../../words/choose.ts';
import type { OptionValues } from './import-options.tsx';

interface Props {
  readonly preview: Preview;
  readonly options: OptionValues;
  readonly onOptions: (options: OptionValues) => void;
}

const TYPES = ['bool', 'int', 'bigint', 'float', 'double', 'binary(64)', 'nchar(64)', 'timestamp'];

function TimeChoices({ time, scope }: { readonly time: TimeSummary; readonly scope: string }) {
  const words = useWords().import;
  const { columns, format, hasPeriods, example, zone, range } = time;
  return (
    <div>
      <p>{words.timestamp(columns.join(' + '), words.formats[format], hasPeriods, example)}</p>
      <p>
        {zone === undefined ? words.ownZone : words.zone(zone.name, words.zoneSources[zone.source])}
      </p>
      {range !== undefined && <p>{scope + words.range(...range)}</p>}
    </div>
  );
}

/** How a preview or a finished import read the times, its repeated and refused rows, and its notes. */
export function ImportFindings({
  summary,
  isWhole = true,
}: {
  readonly summary: ImportSummary;
  readonly isWhole?: boolean;
}) {
  const words = useWords().import;
  return (
    <>
      {summary.time !== undefined && (
        <TimeChoices
          time={summary.time}
          scope={isWhole ? '' : words.sampled(countText(summary.read))}
        />
      )}
      {summary.discarded > 0 && (
        <p class="trouble">{words.discarded(countText(summary.discarded))}</p>
      )}
      {summary.repeated > 0 && <p class="hint">{words.repeated(countText(summary.repeated))}</p>}
      {summary.betterTime !== undefined && (
        <p class="trouble">{words.repeatedApart(summary.betterTime.option)}</p>
      )}
      {summary.refusedRows.map(({ line, reason }) => (
        <p key={line} class="trouble">
          {words.line(line, reason)}
        </p>
      ))}
      {summary.notes.map((note) => (
        <p key={note} class="hint">
          {note}
        </p>
      ))}
    </>
  );
}

/** Types and tags can be chosen only for a new table. */
export function ImportPreview({ preview, options, onOptions }: Props) {
  const words = useWords().import;
  const { columns, rows, written, refused, read, isWhole } = preview;
  return (
    <section class="preview">
      <p>
        {!isWhole && words.partial(countText(read))}
        {words.found(countText(written), countText(refused))}
      </p>
      <ImportFindings summary={preview} isWhole={isWhole} />
      <div class="scroll" tabIndex={0} role="group" aria-label={words.preview}>
        <table>
          <thead>
            <tr>
              {columns.map((column) => (
                <th key={column.name} scope="col">
                  {column.name}{' '}
                  {preview.statements.length > 0 &&
                  (column.role === 'column' || column.role === 'tag') ? (
                    <ColumnChoices column={column} options={options} onOptions={onOptions} />
                  ) : (
                    <small>
                      {column.role === 'tag' ? `${column.type}, ${words.tag}` : column.type}
                    </small>
                  )}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((row, i) => (
              <tr key={i}>
                {columns.map(({ name }, at) => (
                  <td key={name}>{row[at] ?? <small>NULL</small>}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      <datalist id="import-column-types">
        {TYPES.map((type) => (
          <option key={type} value={type} />
        ))}
      </datalist>
    </section>
  );
}

/** Edits this column's items in the options `types` and `tags`. */
function ColumnChoices({
  column,
  options,
  onOptions,
}: Omit<Props, 'preview'> & { readonly column: Preview['columns'][number] }) {
  const words = useWords().import;
  const { name } = column.source;
  const itemsOf = (option: string): string[] =>
    (options[option] ?? '')
      .split(',')
      .map((item) => item.trim())
      .filter((item) => item !== '');
  const isOwn = (item: string): boolean => item.split(' ', 1)[0] === name;
  const setItem = (option: string, item: string | undefined): void => {
    const others = itemsOf(option).filter((one) => !isOwn(one));
    onOptions({
      ...options,
      [option]: [...others, ...(item === undefined ? [] : [item])].join(', '),
    });
  };
  return (
    <div class="column-choices">
      <input
        list="import-column-types"
        aria-label={words.typeOf(column.name)}
        placeholder={column.type}
        defaultValue={
          itemsOf('types')
            .find(isOwn)
            ?.slice(name.length + 1) ?? ''
        }
        onChange={({ currentTarget: { value } }) =>
          setItem('types', value.trim() === '' ? undefined : `${name} ${value}`)
        }
      />
      <label>
        <input
          type="checkbox"
          aria-label={words.isTag(column.name)}
          checked={itemsOf('tags').some(isOwn)}
          onChange={({ currentTarget }) =>
            setItem('tags', currentTarget.checked ? name : undefined)
          }
        />
        {words.tag}
      </label>
    </div>
  );
}
