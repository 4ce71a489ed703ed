import { useEffect, useMemo, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import { valueAxes, type ValueAxis } from '../../model/chart-axes.ts';
import { isolatedPoints, shapeOf, type Lines } from '../../model/chart-shape.ts';
import { timeLabels, timeTicks, valueLabel } from '../../model/chart-ticks.ts';
import { countText } from '../../model/format.ts';
import { BOOL, type Table } from '../../model/table.ts';
import type { TimeSpan } from '../../model/time-range.ts';
import { useWords } from '../../words/choose.ts';
import { useIsDark } from '../preferences.tsx';
import { BarChart } from './bar-chart.tsx';
import { SOLID_LINES, colourOf } from './chart-colours.ts';
import type { RangeControl } from './use-time-range.ts';

/**
 * Draws a result as a chart. Dragging zooms in and a double click zooms out, changing the shared
 * time range if the statement uses it.
 */
export function Chart({
  table,
  keys,
  span,
  range,
}: {
  readonly table: Table;
  /** The columns that split the rows into lines; by default, the strings. */
  readonly keys?: readonly number[];
  /** The times that were queried, which the axis covers even where there are no rows. */
  readonly span: TimeSpan | undefined;
  /** Undefined if the statement does not use the time range. */
  readonly range: RangeControl | undefined;
}) {
  const words = useWords();
  const shape = useMemo(() => shapeOf(table, keys, span), [table, keys, span]);
  if (shape === undefined) return <p class="no-chart hint">{words.query.noChart}</p>;
  if (shape.kind === 'bars') return <BarChart shape={shape} />;
  if (shape.kind === 'number')
    return (
      <p class="big-number">
        <b>{shape.text}</b>
        {shape.name}
      </p>
    );
  return (
    <figure class="chart">
      <Plot table={table} shape={shape} range={range} />
      <figcaption>
        {shape.omitted > 0 && (
          <p class="hint">
            {words.query.moreLines(
              shape.lines.length,
              countText(shape.lines.length + shape.omitted),
            )}
          </p>
        )}
        {shape.hiddenRows > 0 && (
          <p class="trouble">{words.query.hiddenRows(countText(shape.hiddenRows))}</p>
        )}
      </figcaption>
    </figure>
  );
}

const PIXELS_PER_TIME = 85;
/** With fewer times than this, every point is marked. */
const FEW_TIMES = 60;
/** The chart gets one value axis per this much width, within `MIN_AXES` and `MAX_AXES`. */
const PIXELS_PER_AXIS = 150;
const [MIN_AXES, MAX_AXES] = [2, 6];
// oxlint-disable-next-line typescript/no-unsafe-enum-assignment -- uPlot declares this enum but has no value for it
const [RIGHT, LEFT] = [1 as uPlot.Axis.Side, 3 as uPlot.Axis.Side];
/** Axis width: the ticks, plus an estimate per character of the longest label. */
const [TICK_PIXELS, CHARACTER_PIXELS] = [20, 7];
const LABEL_CHARACTERS = 28;

/** Axes alternate between left and right, and only the first has a grid. Each of several is labelled, and coloured if it has one line. */
function axisOptions(axes: readonly ValueAxis[], base: uPlot.Axis): uPlot.Axis[] {
  return axes.map(({ label, lines }, i) => ({
    ...base,
    scale: `y${i}`,
    side: i % 2 === 0 ? LEFT : RIGHT,
    grid: { ...base.grid, show: i === 0 },
    values: (_, ticks) => ticks.map(valueLabel),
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

/** At most about ten characters, so that the legend never cuts off an exponent. */
function legendText(value: number): string {
  const text = String(Number.isInteger(value) ? value : Number(value.toPrecision(7)));
  return text.length > 10 ? value.toExponential(4) : text;
}

function timeAxis({ origin, time: { zone } }: Lines, base: uPlot.Axis): uPlot.Axis {
  return {
    ...base,
    splits: ({ bbox, width }, _, from, to) => {
      const count = Math.max(2, (bbox.width / devicePixelRatio || width) / PIXELS_PER_TIME);
      return timeTicks(origin + from, origin + to, count, zone).map((at) => at - origin);
    },
    values: (_, ticks) =>
      timeLabels(
        ticks.map((at) => origin + at),
        zone,
      ),
  };
}

function seriesOptions(
  { columns }: Table,
  { time, times, rowAt, lines }: Lines,
  axes: readonly ValueAxis[],
): uPlot.Series[] {
  const bools = new Set(columns.filter(({ type }) => type === BOOL).map(({ name }) => name));
  return [
    { label: time.zone.name, value: (_, at) => (rowAt.has(at) ? time.textAt(rowAt.get(at)!) : '') },
    ...lines.map(({ name, column, values }, i): uPlot.Series => ({
      label: name,
      scale: `y${axes.findIndex((axis) => axis.lines.includes(i))}`,
      stroke: colourOf(i),
      width: 1.5,
      value: (_, value: number | null | undefined) =>
        typeof value === 'number' ? legendText(value) : '',
      points: {
        show: true,
        fill: colourOf(i),
        size: 4,
        filter: times.length < FEW_TIMES ? null : isolatedPoints(values),
      },
      ...(i >= SOLID_LINES && { dash: [6, 3] }),
      ...(bools.has(column) && { paths: uPlot.paths.stepped!({ align: 1 }) }),
    })),
  ];
}

interface PlotProps {
  readonly table: Table;
  readonly shape: Lines;
  readonly range: RangeControl | undefined;
}

function Plot({ table, shape, range }: PlotProps) {
  const host = useRef<HTMLDivElement>(null);
  const legend = useRef<HTMLDivElement>(null);
  const isDark = useIsDark();
  const rangeRef = useRef(range);
  rangeRef.current = range;
  useEffect(() => {
    const element = host.current!;
    const ink = getComputedStyle(element).color;
    const grid = { stroke: ink, width: 0.15 };
    const axis = { stroke: ink, grid, ticks: grid, font: '12px "Host Grotesk", sans-serif' };
    const size = (): { width: number; height: number } => ({
      width: element.clientWidth,
      height: element.clientHeight,
    });
    const axesThatFit = Math.floor((element.clientWidth || innerWidth) / PIXELS_PER_AXIS);
    const axes = valueAxes(shape.lines, Math.min(MAX_AXES, Math.max(MIN_AXES, axesThatFit)));
    const zoom = (plot: uPlot): void => {
      const { left, width } = plot.select;
      const at = (px: number): number => shape.origin + plot.posToVal(px, 'x');
      if (width > 0) rangeRef.current?.zoomTo(Math.floor(at(left)), Math.ceil(at(left + width)));
    };
    const plot = new uPlot(
      {
        ...size(),
        scales: { x: { time: false } },
        padding: [null, axes.length === 1 ? PIXELS_PER_TIME / 2.5 : null, null, null],
        axes: [timeAxis(shape, axis), ...axisOptions(axes, axis)],
        legend: {
          markers: { dash: (_, i) => (i > SOLID_LINES ? 'dashed' : 'solid') },
          mount: (_, made) => legend.current!.replaceChildren(made),
        },
        cursor: {
          drag: { setScale: range === undefined },
          ...(range !== undefined && {
            bind: { dblclick: () => () => (rangeRef.current?.zoomOut(), null) },
          }),
        },
        hooks: { setSelect: [zoom] },
        series: seriesOptions(table, shape, axes),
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
  }, [shape, isDark]);
  return (
    <>
      <div class="plot" ref={host} />
      <div class="plot-legend" ref={legend} />
    </>
  );
}
