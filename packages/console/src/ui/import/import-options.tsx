/** Fields for the importer's options. They carry the options' own names, which its messages use. */
import { useWords } from '../../words/choose.ts';

/** Option values as typed; an empty one is detected. */
export type OptionValues = Readonly<Record<string, string>>;

/** Each option, with the values to suggest. */
const SUGGESTIONS: Readonly<Record<string, readonly string[]>> = {
  encoding: ['utf-8', 'gbk', 'windows-1252', 'big5', 'shift_jis'],
  separator: [',', ';', 'tab', '|', 'spaces'],
  sheet: [],
  decimal: ['.', ','],
  date_order: ['dmy', 'mdy', 'ymd'],
  timezone: [new Intl.DateTimeFormat().resolvedOptions().timeZone, 'UTC', '+08:00', '-06:00'],
  time: [],
  time_format: ['DD.MM.YYYY HH24:MI:SS', 'YYYY MM DD HH24 MI', 'YYYY DDD HH24MI'],
  time_unit: ['s', 'ms', 'us', 'ns', 'excel'],
  periods: ['yes', 'no'],
  repeated_hour: ['first', 'second'],
  skipped_hour: ['shift'],
  header: ['yes', 'no'],
  skip: [],
  tags: [],
  tbname: [],
  types: [],
  units: [],
  ignore: [],
  quote: ['"'],
  escape: ['none', 'backslash'],
  formulas: ['keep', 'unescape'],
  overwrite: ['yes', 'no'],
  fractions: ['widen', 'round', 'refuse'],
  max_errors: [],
  max_expansion: [],
};

/** A panel that opens by itself when `isNeeded`. */
export function ImportOptions({
  values,
  onChange,
  isNeeded,
}: {
  readonly values: OptionValues;
  readonly onChange: (values: OptionValues) => void;
  readonly isNeeded: boolean;
}) {
  const words = useWords().import;
  return (
    <details
      class="import-options"
      ref={(panel) => {
        if (panel !== null && isNeeded) panel.open = true;
      }}
    >
      <summary>{words.options}</summary>
      <div>
        {Object.entries(SUGGESTIONS).map(([name, suggestions]) => (
          <label key={name}>
            {name}
            <input
              name={name}
              list={`import-${name}`}
              spellcheck={false}
              placeholder={words.automatic}
              value={values[name] ?? ''}
              onInput={({ currentTarget }) => onChange({ ...values, [name]: currentTarget.value })}
            />
            <datalist id={`import-${name}`}>
              {suggestions.map((value) => (
                <option key={value} value={value} />
              ))}
            </datalist>
          </label>
        ))}
      </div>
    </details>
  );
}
