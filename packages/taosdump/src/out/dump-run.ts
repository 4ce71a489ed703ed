import type { DumpCommand } from '../arguments.ts';
import type { DumpFolder, Manifest } from '../format/manifest.ts';
import type { Progress } from '../report/progress.ts';
import type { DumpSource } from '../source/dump-source.ts';

/** The state shared by the workers of a dump. */
export interface DumpRun {
  readonly source: DumpSource;
  readonly command: DumpCommand;
  readonly folder: DumpFolder;
  readonly manifest: Manifest;
  readonly progress: Progress;
  readonly print: (line: string) => void;
}
