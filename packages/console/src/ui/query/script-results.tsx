import type { TimeZone } from '@tdnode/common';
import { useState } from 'preact/hooks';
import { useWords } from '../../words/choose.ts';
import { ResultView } from './result-view.tsx';
import type { RefreshingRunner } from './use-refreshing-runner.ts';
import type { Step } from './use-script.ts';
import type { RangeControl } from './use-time-range.ts';

interface Props {
  readonly steps: readonly Step[];
  readonly runner: RefreshingRunner;
  readonly range: RangeControl;
  readonly zone: TimeZone;
}

const MAX_SQL_SHOWN = 300;

/** The status of each statement of a script, and the rows of the last one or of the one clicked. */
export function ScriptResults({ steps, runner, range, zone }: Props) {
  const { query } = useWords();
  const [chosen, setChosen] = useState<Step | undefined>();
  const last = steps.findLast(({ hasFailed }) => hasFailed !== undefined);
  const earlier = steps.find((step) => step === chosen && step !== last);
  const result = earlier?.result ?? runner.outcome.result;
  return (
    <div class="results">
      {steps.length > 0 && (
        <ol class="steps" aria-label={query.steps} tabIndex={0}>
          {steps.map((step, i) => (
            <li key={i}>
              <button
                type="button"
                class="quiet"
                disabled={step.result === undefined && step !== last}
                aria-pressed={result?.kind === 'rows' && step === (earlier ?? last)}
                onClick={() => setChosen(step)}
              >
                {step.sql.slice(0, MAX_SQL_SHOWN)}
              </button>
              <span class={step.hasFailed === true ? 'trouble' : 'hint'}>{step.status}</span>
            </li>
          ))}
        </ol>
      )}
      {result?.kind === 'rows' && (
        <ResultView
          result={result}
          zone={zone}
          range={runner.followsRange && earlier === undefined ? range : undefined}
        />
      )}
    </div>
  );
}
