import type { Bar, Bars } from '../../model/bar-shape.ts';
import { countText } from '../../model/format.ts';
import { useWords } from '../../words/choose.ts';
import { colourOf } from './chart-colours.ts';

/** Draws horizontal bars. They are a table, so that long names have room and screen readers get the values. */
export function BarChart({ shape: { keyNames, names, rows, omitted } }: { readonly shape: Bars }) {
  const { query } = useWords();
  return (
    <figure class="chart bars">
      <div>
        <table>
          <thead>
            <tr>
              <th scope="col">{keyNames.join(', ')}</th>
              {names.map((name, i) => (
                <th key={i} scope="col" colSpan={2}>
                  {name}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map(({ label, bars }, row) => (
              <tr key={row}>
                <th scope="row" title={label}>
                  {label}
                </th>
                {bars.map((bar, i) => (
                  <BarCells key={i} bar={bar} colour={colourOf(i)} />
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {omitted > 0 && (
        <figcaption class="hint">
          {query.moreBars(rows.length, countText(rows.length + omitted))}
        </figcaption>
      )}
    </figure>
  );
}

function BarCells({ bar, colour }: { readonly bar: Bar | undefined; readonly colour: string }) {
  return (
    <>
      <td class="number">{bar?.text ?? 'NULL'}</td>
      <td aria-hidden="true">
        {bar !== undefined && (
          <div
            class="bar"
            style={{
              marginLeft: `${bar.start * 100}%`,
              width: `${bar.length * 100}%`,
              background: colour,
            }}
          />
        )}
      </td>
    </>
  );
}
