/** Downloads the whole result. While that takes time, the button counts the rows and cancels. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { countText } from '../../model/format.ts';
import { exportCsv, type ExportOptions } from '../../net/export.ts';
import { errorMessageOf } from '../../net/server-error.ts';
import type { RowsResult } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';

async function exportParquet(result: RowsResult, options: ExportOptions): Promise<Blob> {
  const writer = await import('../../net/export-parquet.ts');
  return writer.exportParquet(result, options);
}

const FORMATS = {
  csv: { label: 'CSV', fileOf: exportCsv },
  parquet: { label: 'Parquet', fileOf: exportParquet },
} as const;

interface Props {
  readonly result: RowsResult;
  /** Also the extension of the file. */
  readonly format: keyof typeof FORMATS;
}

function save(file: Blob, name: string): void {
  const url = URL.createObjectURL(file);
  const link = document.createElement('a');
  link.href = url;
  link.download = name;
  link.click();
  URL.revokeObjectURL(url);
}

/** The button of one format, and the reason if the export fails. */
export function ExportButton({ result, format }: Props) {
  const words = useWords().query;
  const { label, fileOf } = FORMATS[format];
  const running = useRef<AbortController | undefined>(undefined);
  const [rows, setRows] = useState<number | undefined>(undefined);
  const [failure, setFailure] = useState('');
  useEffect(() => () => running.current?.abort(), []);
  const download = async (): Promise<void> => {
    const { signal } = (running.current = new AbortController());
    setFailure('');
    setRows(0);
    try {
      const file = await fileOf(result, { signal, onRows: setRows });
      if (!signal.aborted) save(file, `answer.${format}`);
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
        {rows === undefined ? label : words.exporting(countText(rows))}
      </button>
      {failure !== '' && (
        <p role="alert" class="trouble">
          {failure}
        </p>
      )}
    </>
  );
}
