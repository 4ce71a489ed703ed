/** Downloads the whole result as CSV. While that takes time, the button counts the rows and cancels. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { countText } from '../../model/format.ts';
import { exportCsv } from '../../net/export.ts';
import { errorMessageOf } from '../../net/server-error.ts';
import type { StatementResult } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';

interface Props {
  readonly result: Extract<StatementResult, { readonly kind: 'rows' }>;
}

function save(file: Blob): void {
  const url = URL.createObjectURL(file);
  const link = document.createElement('a');
  link.href = url;
  link.download = 'answer.csv';
  link.click();
  URL.revokeObjectURL(url);
}

/** The CSV button, and the reason if the export fails. */
export function ExportButton({ result }: Props) {
  const words = useWords().query;
  const running = useRef<AbortController | undefined>(undefined);
  const [rows, setRows] = useState<number | undefined>(undefined);
  const [failure, setFailure] = useState('');
  useEffect(() => () => running.current?.abort(), []);
  const download = async (): Promise<void> => {
    const { signal } = (running.current = new AbortController());
    setFailure('');
    setRows(0);
    try {
      save(await exportCsv(result, { signal, onRows: setRows }));
    } catch (error) {
      if (!signal.aborted) setFailure(errorMessageOf(error));
    } finally {
      setRows(undefined);
    }
  };
  return (
    <>
      <button
        type="button"
        class="quiet"
        onClick={() => (rows === undefined ? void download() : running.current?.abort())}
      >
        {rows === undefined ? 'CSV' : words.exporting(countText(rows))}
      </button>
      {failure !== '' && (
        <p role="alert" class="trouble">
          {failure}
        </p>
      )}
    </>
  );
}
