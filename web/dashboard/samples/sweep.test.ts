import { SaxesParser } from 'saxes';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { pythonAssets } from '../../dev/build/python-assets.ts';
import { EngineInNode, unpacked } from '../../../worker/engines/testing/node-worker.ts';
import { sweep } from './sweep.ts';

interface Answer {
  readonly R0: number;
  readonly vaccinated: number;
  readonly fell_ill: number;
}

let python: EngineInNode;
let open: (code: string) => Promise<void>;
beforeAll(async () => {
  const [files, started] = await Promise.all([
    pythonAssets(),
    EngineInNode.start('engines/python.ts'),
  ]);
  const assets = unpacked(files);
  python = started;
  open = (code) => python.open({ code, shared: [], assets });
});
afterAll(() => python.end());

const rows = [0, 30, 60, 90].flatMap((vaccinated) =>
  [1.5, 2, 4, 6].map((R0) => ({ R0, vaccinated })),
);

describe('the sweep', () => {
  it('matches the theoretical final size of each epidemic, and draws them all', async () => {
    await open(sweep.code);
    const answers: Answer[] = [];
    for (const row of rows) answers.push((await python.run(row)) as Answer);
    for (const { R0, vaccinated, fell_ill } of answers) {
      // Of the unprotected, a share of exp(-R0 x ill) stays healthy.
      const open = 1 - vaccinated / 100;
      const ill = fell_ill / 100;
      expect(ill).toBeCloseTo(open * (1 - Math.exp(-R0 * ill)), 2);
      // Where each case infects fewer than one other, the epidemic dies out.
      expect(ill > 0.01).toBe(R0 * open > 1);
    }

    await open(sweep.reduce!);
    const svg = (await python.run(answers)) as string;
    const names: string[] = [];
    const parser = new SaxesParser();
    parser.on('opentag', ({ name }) => names.push(name));
    parser.write(svg).close();
    expect(names[0]).toBe('svg');
    // Plus fifty for the scale.
    expect(names.filter((name) => name === 'rect')).toHaveLength(rows.length + 50);
  });
});
