import { quoteName } from '../../model/quote.ts';
import { useWords } from '../../words/choose.ts';
import { useMayManageDatabases } from '../use-may-write.ts';
import { SampleButton, type SampleProps } from './sample-button.tsx';

/** What a user who sees no database can do: add data, or ask for a privilege. */
export function FirstSteps(props: SampleProps) {
  const { firstSteps: words } = useWords();
  const mayCreate = useMayManageDatabases(props.session);
  if (mayCreate === undefined) return null;
  if (!mayCreate)
    return (
      <section class="first-steps">
        <h2>{words.noAccess}</h2>
        <p class="hint">{words.askRoot}</p>
        <code>{`grant read on <database>.* to ${quoteName(props.session.user)}`}</code>
      </section>
    );
  return (
    <section class="first-steps">
      <h2>{words.title}</h2>
      <ul>
        <li>
          <h3>{words.sample}</h3>
          <p>{words.sampleHelp}</p>
          <SampleButton {...props} isPrimary />
        </li>
        <li>
          <h3>{words.file}</h3>
          <p>{words.fileHelp}</p>
          <a class="button" href="#import">
            {words.fileLink}
          </a>
        </li>
        <li>
          <h3>{words.program}</h3>
          <p>{words.programHelp}</p>
          <a class="button" href="#import/programs">
            {words.programLink}
          </a>
        </li>
      </ul>
    </section>
  );
}
