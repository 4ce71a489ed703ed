import type { SqlDialect } from '@tdnode/common';
import {
  createContext,
  type ComponentChildren,
  type TargetedInputEvent,
  type TargetedSubmitEvent,
} from 'preact';
import { useContext, useEffect, useRef, useState } from 'preact/hooks';
import { explainDropSql } from '../model/removal.ts';
import type { Table } from '../model/table.ts';
import { errorMessageOf } from '../net/server-error.ts';
import type { Session } from '../net/session.ts';
import { runSql, type StatementResult } from '../net/sql.ts';
import { useWords } from '../words/choose.ts';
import { DropEffects } from './recovery/drop-effects.tsx';
import { RemovedCount } from './recovery/removed-count.tsx';
import { SlipWarning } from './recovery/slip-warning.tsx';

/** An input of an action's dialog. */
export interface Field {
  readonly name: string;
  readonly label: string;
  readonly kind?: 'text' | 'password';
  readonly choices?: readonly string[];
  /** Display names of the choices. */
  readonly labels?: Readonly<Record<string, string>>;
  readonly value?: string;
  /** An example, or what an empty field means. With `choices`, it is shown until the user has chosen. */
  readonly placeholder?: string;
  readonly isOptional?: boolean;
  /** Whether the field applies, given the values of the other fields. Default: always. */
  readonly isShown?: (values: Readonly<Record<string, string>>) => boolean;
}

/** An operation that the user confirms in `ActionDialog`. */
export interface Action {
  readonly title: string;
  readonly help?: ComponentChildren;
  readonly fields?: readonly Field[];
  /** Returns the statements for the entered values. */
  readonly sql: (values: Readonly<Record<string, string>>) => readonly string[];
  readonly isDangerous?: boolean;
  /** Puts the fields side by side, and leaves room for a table. */
  readonly isWide?: boolean;
  /** Renders, below the SQL, a way to try the entered values without running it. */
  readonly showTrial?: (values: Readonly<Record<string, string>>) => ComponentChildren;
  /** Renders the rows of the last statement. By default they are plain text. */
  readonly showResult?: (table: Table) => ComponentChildren;
  /** Closes the dialog even if the last statement returns rows. */
  readonly hidesResult?: boolean;
  /** Called on confirmation, for a caller that runs the statements itself. */
  readonly run?: (values: Readonly<Record<string, string>>) => Promise<void> | void;
  /** For SQL that the user typed: the editor's session and dialect. */
  readonly editor?: { readonly session: Session; readonly dialect: SqlDialect | undefined };
  readonly onDone?: () => void;
  /** Called last, whether it was confirmed or not. */
  readonly onClose?: () => void;
}

/** Opens the dialog. */
export const ActionContext = createContext<(action: Action) => void>(() => {});

/** Returns a function that opens the dialog for an action. */
export function useOpenAction(): (action: Action) => void {
  return useContext(ActionContext);
}

interface Props {
  readonly action: Action;
  readonly session: Session;
  readonly onClose: () => void;
}

const HIDDEN = '••••••';

/** The result and warnings of an action's statements. The dialog stays open to show them. */
interface Performed {
  readonly table: Table | undefined;
  readonly warnings: readonly string[];
}

/** Resolves with undefined if there is nothing to show. */
async function perform(
  action: Action,
  { session, dialect }: NonNullable<Action['editor']>,
  values: Readonly<Record<string, string>>,
): Promise<Performed | undefined> {
  const results: StatementResult[] = [];
  if (action.run !== undefined) await action.run(values);
  else for (const sql of action.sql(values)) results.push(await runSql(session, sql, { dialect }));
  action.onDone?.();
  const last = results.at(-1);
  const table = last?.kind === 'rows' && action.hidesResult !== true ? last.table : undefined;
  const warnings = results.flatMap(({ warning = '' }) => (warning === '' ? [] : [warning]));
  return table === undefined && warnings.length === 0 ? undefined : { table, warnings };
}

/**
 * The dialog through which every change goes. It explains the action, collects its inputs, shows
 * the SQL, how much data it removes and what it breaks, and runs it on confirmation.
 */
export function ActionDialog({ action, session, onClose }: Props) {
  const dialog = useRef<HTMLDialogElement>(null);
  const { fields = [], editor: context = { session, dialect: 2 } } = action;
  const [values, setValues] = useState<Record<string, string>>(() =>
    Object.fromEntries(fields.map(({ name, value = '' }) => [name, value])),
  );
  const [errorMessage, setErrorMessage] = useState('');
  const [result, setResult] = useState<Performed | undefined>();
  const [isBusy, setIsBusy] = useState(false);
  useEffect(() => dialog.current!.showModal(), []);
  const secrets = fields.filter(({ kind, name }) => kind === 'password' && values[name] !== '');
  const shown = { ...values, ...Object.fromEntries(secrets.map(({ name }) => [name, HIDDEN])) };
  // Closing the element, unlike removing it, returns the focus to where it was.
  const close = (): void => dialog.current?.close();
  const submit = async (event: TargetedSubmitEvent<HTMLFormElement>): Promise<void> => {
    event.preventDefault();
    setIsBusy(true);
    setErrorMessage('');
    try {
      const performed = await perform(action, context, values);
      if (performed === undefined) close();
      else setResult(performed);
    } catch (error) {
      setErrorMessage(errorMessageOf(error));
      setIsBusy(false);
    }
  };
  return (
    <dialog
      ref={dialog}
      class={action.isWide === true ? 'wide-dialog' : ''}
      onClose={onClose}
      aria-labelledby="action-title"
    >
      <form onSubmit={(event) => void submit(event)}>
        <h2 id="action-title">{action.title}</h2>
        {action.help !== undefined && <p>{action.help}</p>}
        {result === undefined &&
          fields
            .filter(({ isShown }) => isShown?.(values) !== false)
            .map((field) => (
              <FieldInput
                key={field.name}
                field={field}
                value={values[field.name]!}
                onValue={(value) => setValues({ ...values, [field.name]: value })}
              />
            ))}
        {result === undefined && <Preview statements={action.sql(shown)} {...context} />}
        {action.showTrial?.(values)}
        <p role="alert" class="trouble">
          {errorMessage}
        </p>
        {result !== undefined && <Result action={action} {...result} />}
        <Buttons action={action} isBusy={isBusy} isDone={result !== undefined} onClose={close} />
      </form>
    </dialog>
  );
}

function Result({ action, table, warnings }: Performed & { readonly action: Action }) {
  const words = useWords();
  return (
    <output class="will-run">
      {warnings.map((warning) => (
        <p key={warning} class="trouble">
          {words.doneWithWarning(warning)}
        </p>
      ))}
      {table !== undefined && (action.showResult?.(table) ?? <pre>{plainText(table)}</pre>)}
    </output>
  );
}

function Preview({
  statements,
  ...context
}: NonNullable<Action['editor']> & { readonly statements: readonly string[] }) {
  const words = useWords();
  const explains = statements.flatMap((sql) => explainDropSql(sql) ?? []);
  return (
    <>
      <div class="will-run">
        <p class="hint">{statements.length > 1 ? words.asStatements : words.asSql}</p>
        <pre>{statements.join(';\n')}</pre>
      </div>
      {statements.map((sql) => (
        <RemovedCount key={sql} sql={sql} {...context} />
      ))}
      {statements.map((sql) => (
        <SlipWarning key={sql} sql={sql} {...context} />
      ))}
      {explains.map((explain) => (
        <DropEffects key={explain} session={context.session} explain={explain} />
      ))}
    </>
  );
}

function Buttons({
  action,
  isBusy,
  isDone,
  onClose,
}: {
  readonly action: Action;
  readonly isBusy: boolean;
  readonly isDone: boolean;
  readonly onClose: () => void;
}) {
  const words = useWords();
  return (
    <div class="buttons">
      <button type="button" onClick={onClose}>
        {isDone ? words.close : words.cancel}
      </button>
      {!isDone && (
        <button
          type="submit"
          class={action.isDangerous === true ? 'primary danger' : 'primary'}
          disabled={isBusy}
          // A double click must not also confirm a script's next statement.
          onClick={(event) => event.detail > 1 && event.preventDefault()}
        >
          {words.run}
        </button>
      )}
    </div>
  );
}

function FieldInput({
  field,
  value,
  onValue,
}: {
  readonly field: Field;
  readonly value: string;
  readonly onValue: (value: string) => void;
}) {
  const { label, kind = 'text', choices, isOptional } = field;
  const isRequired = isOptional !== true;
  const listen = (event: TargetedInputEvent<HTMLInputElement>): void =>
    onValue(event.currentTarget.value);
  const input =
    kind === 'password' ? (
      <input
        type="password"
        autocomplete="new-password"
        value={value}
        required={isRequired}
        onInput={listen}
      />
    ) : (
      <input
        type="text"
        autocomplete="off"
        placeholder={field.placeholder}
        value={value}
        required={isRequired}
        onInput={listen}
      />
    );
  return (
    <label>
      {label}
      {choices === undefined ? (
        input
      ) : (
        <select
          value={value}
          required={field.placeholder !== undefined}
          onChange={(event) => onValue(event.currentTarget.value)}
        >
          {field.placeholder !== undefined && (
            <option value="" disabled>
              {field.placeholder}
            </option>
          )}
          {choices.map((choice) => (
            <option key={choice} value={choice}>
              {field.labels?.[choice] ?? choice}
            </option>
          ))}
        </select>
      )}
    </label>
  );
}

/** The values of a small result, such as a new token, exactly as they are. */
function plainText({ columns, rows }: Table): string {
  const line = (row: number): string => columns.map((column) => column.textAt(row)).join('\t');
  return Array.from({ length: rows }, (_, row) => line(row)).join('\n');
}
