/** Parses a JSON job file according to its `filetype`. */
import type { Overrides } from '../arguments.ts';
import type { Job } from '../job.ts';
import { JobError } from '../job-error.ts';
import { insertConfig, type ConfigContext } from './insert-config.ts';
import { JsonReader } from './json-reader.ts';
import { queryConfig } from './query-config.ts';
import { subscribeConfig } from './subscribe-config.ts';

/** A file's job, and its unrecognized keys. */
export interface JobFile {
  readonly job: Job;
  readonly unknownKeys: readonly string[];
}

/** Parses the text of `file`. Command-line overrides take precedence. */
export function jobFile(
  text: string,
  file: string,
  { overrides, context }: { readonly overrides: Overrides; readonly context: ConfigContext },
): JobFile {
  const json = JsonReader.of(text, file);
  const type = json.text('filetype');
  const job = jobOf(type, json, context);
  const needsConfirmation = job.needsConfirmation && !overrides.answersYes;
  const unknownKeys = json.unknownKeys();
  if (job.kind !== 'insert') return { job: { ...job, needsConfirmation }, unknownKeys };
  const watchesVgroups = job.watchesVgroups || overrides.watchesVgroups;
  const seed = overrides.seed ?? job.seed;
  return { job: { ...job, needsConfirmation, watchesVgroups, seed }, unknownKeys };
}

function jobOf(type: string, json: JsonReader, context: ConfigContext) {
  switch (type) {
    case 'insert':
      return insertConfig(json, context);
    case 'query':
      return queryConfig(json);
    case 'subscribe':
      return subscribeConfig(json);
    default:
      throw new JobError(
        `${json.locationOf('filetype')} is ${JSON.stringify(type)}, it must be "insert", "query" or "subscribe"`,
      );
  }
}
