import { DELAYS, INTERVALS, createAlertSql, soleQueryOf } from '../../model/alert-sql.ts';
import { withMovingRange } from '../../model/moving-range.ts';
import { usesRange, type TimeRange } from '../../model/time-range.ts';
import { useWords } from '../../words/choose.ts';
import { useOpenAction, type Action } from '../action.tsx';

interface Props {
  /** Returns the selection, or the statement at the cursor. */
  readonly statement: () => string | undefined;
  /** The rule keeps the zone, database and dialect in which it is created. */
  readonly editor: NonNullable<Action['editor']>;
  readonly range: TimeRange;
}

/** Makes an alert rule of the editor's query, and then opens the Alerts page, which shows its first evaluation. */
export function CreateAlertButton({ statement, editor, range }: Props) {
  const { newAlert } = useWords();
  const act = useOpenAction();
  const open = ({ currentTarget }: { readonly currentTarget: HTMLButtonElement }): void => {
    const query = soleQueryOf(statement() ?? '');
    currentTarget.setCustomValidity(query === undefined ? newAlert.noQuery : '');
    if (query === undefined) {
      currentTarget.reportValidity();
      return;
    }
    act({
      title: newAlert.title,
      help: usesRange(query) ? `${newAlert.help} ${newAlert.rangeHelp}` : newAlert.help,
      fields: [
        { name: 'name', label: newAlert.name },
        { name: 'every', label: newAlert.every, choices: INTERVALS, value: '1m' },
        { name: 'delay', label: newAlert.delay, choices: DELAYS, value: DELAYS[0] },
        { name: 'severity', label: newAlert.severity, isOptional: true },
        { name: 'summary', label: newAlert.summary, isOptional: true },
        { name: 'targets', label: newAlert.targets, isOptional: true },
      ],
      sql: (values) => [createAlertSql(withMovingRange(query, range), values)],
      editor,
      onDone: () => location.assign('#alerts'),
    });
  };
  // Only a submit button can show a validation message.
  return (
    <button type="submit" onClick={open}>
      {newAlert.title}
    </button>
  );
}
