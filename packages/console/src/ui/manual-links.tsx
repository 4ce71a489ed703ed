/** Links to the manual. They open a new tab, so that results and unsent forms stay. */
import { MANUAL_INDEX, manualUrl, type ManualTopic } from '../model/manual.ts';
import { useWords } from '../words/choose.ts';
import { HelpIcon } from './icons.tsx';

/** Links to the manual's index. */
export function ManualLink() {
  const { manual } = useWords();
  return (
    <a href={MANUAL_INDEX} target="_blank" rel="noopener">
      {manual.index}
    </a>
  );
}

/** A question mark that links to the manual's page on a topic. */
export function HelpLink({ topic }: { readonly topic: ManualTopic }) {
  const { manual } = useWords();
  return (
    <a
      class="help"
      href={manualUrl(topic)}
      target="_blank"
      rel="noopener"
      title={manual.page}
      aria-label={manual.page}
    >
      <HelpIcon />
    </a>
  );
}
