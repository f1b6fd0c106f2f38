// What a chart of the stored history has in addition: a fixed period, marks, and zooming by a drag.

import uPlot from 'uplot';

export interface Timeline {
  from: number; // All times are in milliseconds.
  to: number;
  marks: { time: number; color: number; text: string }[];
  zoom: (from: number, to: number) => void;
}

const kNear = 6; // pixels

function drawMarks(plot: uPlot, { marks }: Timeline): void {
  const { ctx, bbox } = plot;
  const style = getComputedStyle(plot.root);
  ctx.save();
  ctx.lineWidth = uPlot.pxRatio;
  ctx.setLineDash([3, 3]);
  for (const mark of marks) {
    const x = Math.round(plot.valToPos(mark.time / 1000, 'x', true));
    ctx.strokeStyle = style.getPropertyValue(`--series-${mark.color}`);
    ctx.beginPath();
    ctx.moveTo(x, bbox.top);
    ctx.lineTo(x, bbox.top + bbox.height);
    ctx.stroke();
  }
  ctx.restore();
}

function nameMarks(plot: uPlot, { marks }: Timeline): void {
  const near = marks.filter((mark) => Math.abs(plot.valToPos(mark.time / 1000, 'x') - (plot.cursor.left ?? -Infinity)) < kNear);
  plot.over.title = near.map((mark) => mark.text).join('\n');
}

function zoomToSelection(plot: uPlot, { zoom }: Timeline): void {
  const { left, width } = plot.select;
  const timeAt = (x: number): number => Math.round(plot.posToVal(x, 'x') * 1000);
  if (width >= kNear) zoom(timeAt(left), timeAt(left + width) + 1);
  plot.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
}

export function timelinePlugin(current: () => Timeline): uPlot.Plugin {
  return {
    opts: (_, options) => ({
      ...options,
      cursor: { ...options.cursor, drag: { x: true, setScale: false } },
      scales: { ...options.scales, x: { range: () => [current().from / 1000, current().to / 1000] } },
    }),
    hooks: {
      draw: (plot) => drawMarks(plot, current()),
      setCursor: (plot) => nameMarks(plot, current()),
      setSelect: (plot) => zoomToSelection(plot, current()),
    },
  };
}
