/** Source tables are read by name, and may lose that name while a step runs. */
import { ErrorCode, TaosError } from '@tdnode/common';

/** How often a step is attempted while source tables are being renamed or dropped. */
const ATTEMPTS_MAX = 3;

/** A source table was renamed, dropped or replaced after it was read. The step must be repeated. */
export class SourceChangedError extends TaosError {
  constructor(table: string) {
    super(ErrorCode.TSC_ACTION_IN_PROGRESS, undefined, {
      detail: `table ${table} was renamed or dropped during the run`,
    });
  }
}

/** Repeats a step that throws SourceChangedError. */
export async function followingSource<Result>(step: () => Promise<Result>): Promise<Result> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await step();
    } catch (error) {
      // The next select finds the table under its new name, or not at all.
      if (!(error instanceof SourceChangedError) || attempt === ATTEMPTS_MAX) throw error;
    }
  }
}
