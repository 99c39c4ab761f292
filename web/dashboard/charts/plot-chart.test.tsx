import { flushSync } from 'react-dom';
import { createRoot } from 'react-dom/client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { PlotChart } from './plot-chart.tsx';

const chartOf = (y: number[]) => (
  <PlotChart
    label=""
    x={[0, 1]}
    series={[{ name: 'y', y, colour: '--tide', kind: 'line' }]}
    xLabel=""
    yLabel=""
    height={120}
  />
);

test('the labels of an axis follow data that arrives later', async () => {
  const written: string[] = [];
  const context = new Proxy(
    {},
    {
      get: (_, name) => (text: string) => name === 'fillText' && written.push(text),
    },
  );
  const spy = vi.spyOn(HTMLCanvasElement.prototype, 'getContext').mockReturnValue(context as never);
  const root = createRoot(document.createElement('div'));
  onTestFinished(() => {
    root.unmount();
    spy.mockRestore();
  });
  for (const max of [4, 10]) {
    flushSync(() => root.render(chartOf([0, max])));
    // uPlot draws in a microtask.
    await Promise.resolve();
    expect(written).toContain(String(max));
  }
});
