import type { TimeZone } from '@tdnode/common';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import { valueAxes, type ValueAxis } from '../../model/chart-axes.ts';
import { shapeOf, type Shape } from '../../model/chart-shape.ts';
import type { Table } from '../../model/table.ts';
import { timeText } from '../../model/time-text.ts';
import { useWords } from '../../words/choose.ts';
import type { RangeControl } from './use-time-range.ts';

/** The style sheet's database colours, lightened for thin lines. */
const COLOURS = [200, 42, 295, 150, 5, 255, 100, 55].map((hue) => `oklch(0.62 0.14 ${hue})`);

/**
 * Draws a result as a chart. Dragging zooms in and a double click zooms out, changing the shared
 * time range if the statement uses it.
 */
export function Chart({
  table,
  range,
}: {
  readonly table: Table;
  /** Undefined if the statement does not use the time range. */
  readonly range: RangeControl | undefined;
}) {
  const words = useWords();
  const shape = useMemo(() => shapeOf(table), [table]);
  if (shape === undefined) return <p class="no-chart hint">{words.query.noChart}</p>;
  if (shape.kind === 'number')
    return (
      <p class="big-number">
        <b>{shape.text}</b>
        {shape.name}
      </p>
    );
  return (
    <figure class="chart">
      <Plot zone={table.columns[0]!.zone} shape={shape} range={range} />
      {shape.omitted > 0 && <figcaption class="hint">{words.query.moreLines}</figcaption>}
    </figure>
  );
}

const MS = 1000;
/** The chart gets one value axis per this much width, within `MIN_AXES` and `MAX_AXES`. */
const PIXELS_PER_AXIS = 150;
const [MIN_AXES, MAX_AXES] = [2, 6];
// oxlint-disable-next-line typescript/no-unsafe-enum-assignment -- uPlot declares this enum but has no value for it
const [RIGHT, LEFT] = [1 as uPlot.Axis.Side, 3 as uPlot.Axis.Side];
/** Axis width: the ticks, plus an estimate per character of the longest label. */
const [TICK_PIXELS, CHARACTER_PIXELS] = [20, 7];
const LABEL_CHARACTERS = 28;

function colourOf(line: number): string {
  return COLOURS[line % COLOURS.length]!;
}

/** Axes alternate between left and right, and only the first has a grid. Each of several is labelled, and coloured if it has one line. */
function axisOptions(axes: readonly ValueAxis[], base: uPlot.Axis): uPlot.Axis[] {
  return axes.map(({ label, lines }, i) => ({
    ...base,
    scale: `y${i}`,
    side: i % 2 === 0 ? LEFT : RIGHT,
    grid: { ...base.grid, show: i === 0 },
    size: (_, values: readonly (string | null)[] | null) =>
      TICK_PIXELS +
      CHARACTER_PIXELS * Math.max(3, ...(values ?? []).map((text) => text?.length ?? 0)),
    ...(axes.length > 1 && {
      label: label.length > LABEL_CHARACTERS ? `${label.slice(0, LABEL_CHARACTERS)}…` : label,
      labelFont: base.font!,
      labelSize: 18,
      ...(lines.length === 1 && { stroke: colourOf(lines[0]!) }),
    }),
  }));
}

function Plot({
  zone,
  shape,
  range,
}: {
  readonly zone: TimeZone;
  readonly shape: Extract<Shape, { kind: 'lines' }>;
  readonly range: RangeControl | undefined;
}) {
  const host = useRef<HTMLDivElement>(null);
  const rangeRef = useRef(range);
  rangeRef.current = range;
  useEffect(() => {
    const element = host.current!;
    const ink = getComputedStyle(element).color;
    const grid = { stroke: ink, width: 0.15 };
    const axis = { stroke: ink, grid, ticks: grid, font: '12px "Host Grotesk", sans-serif' };
    const size = (): { width: number; height: number } => ({
      width: element.clientWidth,
      height: Math.max(160, element.clientHeight - 34),
    });
    const axesThatFit = Math.floor((element.clientWidth || innerWidth) / PIXELS_PER_AXIS);
    const axes = valueAxes(shape.lines, Math.min(MAX_AXES, Math.max(MIN_AXES, axesThatFit)));
    const plot = new uPlot(
      {
        ...size(),
        axes: [axis, ...axisOptions(axes, axis)],
        cursor: {
          drag: { setScale: range === undefined },
          ...(range !== undefined && {
            bind: { dblclick: () => () => (rangeRef.current?.zoomOut(), null) },
          }),
        },
        hooks: {
          setSelect: [
            (plot) => {
              const { left, width } = plot.select;
              const at = (px: number): number => Math.round(plot.posToVal(px, 'x') * MS);
              if (width > 0) rangeRef.current?.zoomTo(at(left), at(left + width));
            },
          ],
        },
        series: [
          {
            label: '',
            value: (_, at) =>
              at === null ? '' : timeText(Math.round(at * MS), zone, { digits: 3 }),
          },
          ...shape.lines.map(({ name }, i) => ({
            label: name,
            scale: `y${axes.findIndex(({ lines }) => lines.includes(i))}`,
            stroke: colourOf(i),
            width: 1.5,
            spanGaps: true,
            points: { show: shape.times.length < 60 },
          })),
        ],
      },
      [[...shape.times], ...shape.lines.map(({ values }) => [...values])],
      element,
    );
    const sizes = new ResizeObserver(() => element.clientWidth > 0 && plot.setSize(size()));
    sizes.observe(element);
    return () => {
      sizes.disconnect();
      plot.destroy();
    };
  }, [shape]);
  return <div class="plot" ref={host} />;
}
