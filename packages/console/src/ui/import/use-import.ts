/** Runs an import and tracks its progress. */
import { assert } from '@tdnode/common';
import { importCsv, openContent, type ImportSummary } from '@tdnode/importer';
import { useEffect, useRef, useState } from 'preact/hooks';
import { pointBatches } from '../../model/line-protocol.ts';
import { errorMessageOf } from '../../net/server-error.ts';
import { importJob, writeLines, type ImportRequest } from '../../net/import.ts';
import type { Session } from '../../net/session.ts';
import { storedDialect } from '../query/dialect-choice.tsx';

/** The state of the last import. */
export type ImportState =
  | { readonly kind: 'nothing' }
  | {
      readonly kind: 'writing';
      readonly isScan: boolean;
      readonly share: number;
      readonly rows: number;
    }
  | {
      readonly kind: 'ended';
      readonly written: number;
      /** Why it stopped early. */
      readonly failure?: string | undefined;
      /** For CSV imports only. */
      readonly summary?: ImportSummary;
    };

/** The state, and the functions that start and cancel an import. */
export function useImport(session: Session): {
  readonly state: ImportState;
  /** With a precision, the data is line protocol. */
  readonly start: (request: ImportRequest, precision: string | undefined) => void;
  /** Forgets the outcome of an import that has ended. */
  readonly clear: () => void;
  readonly cancel: () => void;
} {
  const [state, setState] = useState<ImportState>({ kind: 'nothing' });
  const running = useRef<AbortController | undefined>(undefined);
  useEffect(() => () => running.current?.abort(), []);
  const write = async (request: ImportRequest, precision: string | undefined): Promise<void> => {
    const { signal } = (running.current = new AbortController());
    const show = (bytes: number, rows: number, isScan = false): void =>
      setState({ kind: 'writing', isScan, share: bytes / request.data.size, rows });
    let written = 0;
    show(0, 0);
    try {
      const job = importJob(session, { ...request, dialect: storedDialect(session) }, signal);
      if (precision !== undefined) {
        const content = await openContent(job, job.options);
        assert(content.kind === 'text', 'the preview has found line protocol');
        for await (const lines of pointBatches(content.bytes, job.options.encoding)) {
          await writeLines(session, request.db, precision, lines, signal);
          written += lines.length;
          show(content.bytes.position, written);
        }
        return setState({ kind: 'ended', written });
      }
      const summary = await importCsv({
        ...job,
        onProgress: ({ phase, bytes, rows }) => show(bytes, rows, phase === 'scan'),
      });
      const failure = summary.stopped && errorMessageOf(summary.stopped.error);
      setState({ kind: 'ended', written: summary.written, failure, summary });
    } catch (error) {
      setState({ kind: 'ended', written, failure: errorMessageOf(error) });
    }
  };
  return {
    state,
    start: (request, precision) => void write(request, precision),
    clear: () => setState((last) => (last.kind === 'ended' ? { kind: 'nothing' } : last)),
    cancel: () => running.current?.abort(),
  };
}
