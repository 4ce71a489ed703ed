import { useOpenAction, type Action } from './action.tsx';

/** Opens the dialog of an action. Screen readers get its title, which also names the object. */
export function ActionButton({
  action,
  label = action.title,
}: {
  readonly action: Action;
  readonly label?: string;
}) {
  const act = useOpenAction();
  return (
    <button type="button" aria-label={action.title} onClick={() => act(action)}>
      {label}
    </button>
  );
}
