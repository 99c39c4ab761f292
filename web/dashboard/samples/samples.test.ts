import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { fractal, tilesOf, type FractalArgs, type Tile } from './fractal.ts';
import { gallery } from './gallery.ts';
import { monteCarlo } from './monte-carlo.ts';
import { penguins } from './penguins.ts';
import type { Sample } from './sample.ts';
import { similarSentences } from './similar-sentences.ts';
import { load } from './testing/load.ts';
import { readText } from '../../data/text/testing/read-text.ts';
import { weatherTable } from './weather-table.ts';
import { wordCount, type WordCounts } from './word-count.ts';

const text = readFileSync(
  new URL('../../../public/samples/genesis-to-samuel.txt', import.meta.url),
  'utf8',
);

describe('the word count', () => {
  it('ships at least 1 MB of text, in at least 20 000 lines', () => {
    expect(text.length).toBeGreaterThan(1024 * 1024);
    expect(text.trimEnd().split('\n').length).toBeGreaterThan(20_000);
  });

  it('matches a direct count of the whole text', async () => {
    const map = await load<(line: string) => unknown>(wordCount.code);
    const reduce = await load<(lines: unknown[]) => WordCounts>(wordCount.reduce!);
    const lines = text.trimEnd().split('\n');
    const counted = reduce(lines.map(map));

    const plain: Record<string, number> = Object.create(null);
    for (const word of text.toLowerCase().split(/[^a-z0-9'-]+/))
      if (word !== '')
        plain[word.replace(/^['-]+|['-]+$/g, '')] =
          (plain[word.replace(/^['-]+|['-]+$/g, '')] ?? 0) + 1;
    delete plain[''];
    expect(Object.fromEntries(counted.words)).toEqual({ ...plain });
    expect(counted.lines).toBe(lines.length);
    expect(counted.totalWords).toBe(Object.values(plain).reduce((sum, n) => sum + n, 0));
    expect(counted.words[0]).toEqual(['the', plain['the']]);
    expect(counted.phrases).toHaveLength(1000);
  });

  it('counts words that are names of properties, and none in an empty line', async () => {
    const map = await load<(line: string) => { words: unknown[]; phrases: unknown[] }>(
      wordCount.code,
    );
    expect(map('Constructor __proto__ constructor')).toEqual({
      words: [
        ['constructor', 2],
        ['proto', 1],
      ],
      phrases: [
        ['constructor proto', 1],
        ['proto constructor', 1],
      ],
    });
    expect(map('')).toEqual({ words: [], phrases: [] });
    // As some systems save accents, and as Hindi is written.
    expect(map('Zu\u0308rich हिन्दी').words).toEqual([
      ['z\u00FCrich', 1],
      ['हिन्दी', 1],
    ]);
  });
});

describe('the fractal', () => {
  it('draws tiles that cover the picture once', async () => {
    const args: FractalArgs = {
      ...(fractal.args as FractalArgs),
      width: 70,
      height: 40,
      tile: 32,
      iterations: 50,
    };
    const draw = await load<(index: number, task: { args: FractalArgs }) => Tile>(fractal.code);
    const covered = new Uint8Array(args.width * args.height);
    for (let index = 0; index < tilesOf(args); index++) {
      const tile = draw(index, { args });
      expect(tile.rgba).toHaveLength(tile.width * tile.height * 4);
      for (let row = 0; row < tile.height; row++)
        for (let column = 0; column < tile.width; column++)
          covered[(tile.y + row) * args.width + tile.x + column]!++;
    }
    expect(covered.every((times) => times === 1)).toBe(true);
  });
});

/** The `task` argument of a sample's code. */
const taskOf = (args: unknown, index: number) => {
  let state = index + 1;
  return {
    args,
    index,
    random: () => (state = (Math.imul(state, 1_103_515_245) + 12_345) >>> 0) / 2 ** 32,
    log: () => undefined,
    progress: () => undefined,
  };
};
const shipped = (path: string) =>
  readFileSync(new URL(`../../../public${path}`, import.meta.url), 'utf8');

/** Runs the sample over `items` and reduces the results. */
async function run(
  sample: Sample,
  items: readonly unknown[],
  changed: object = {},
): Promise<Record<string, unknown>> {
  const args = {
    ...(sample.args as object),
    ...(sample.argsFile && { [sample.argsFile.key]: shipped(sample.argsFile.path) }),
    ...changed,
  };
  const map = await load<(item: unknown, task: object) => unknown>(sample.code);
  const reduce = await load<(values: unknown[], task: object) => Record<string, unknown>>(
    sample.reduce!,
  );
  return reduce(
    items.map((item, index) => map(item, taskOf(args, index))),
    taskOf(args, 0),
  );
}
const upTo = (n: number) => Array.from({ length: n }, (_, i) => i);

describe('the gallery', () => {
  it('lists the expected samples, each with a description of its result', () => {
    expect(new Set(gallery.map(({ id }) => id)).size).toBe(gallery.length);
    expect(gallery.filter(({ picture }) => !picture)).toEqual([]);
  });

  it('ships a thumbnail of each result', () => {
    for (const { id } of gallery) {
      const picture = readFileSync(new URL(`../../../public/samples/${id}.webp`, import.meta.url));
      expect(picture.subarray(8, 12).toString()).toBe('WEBP');
      expect(picture.length).toBeLessThan(60_000);
    }
  });

  it('names the source of every file that it ships', () => {
    const sources = shipped('/samples/SOURCES.md');
    const files = gallery.flatMap(({ input, argsFile, shared = {} }) => [
      ...(input.kind === 'file' ? [input.path] : []),
      ...(argsFile === undefined ? [] : [argsFile.path]),
      ...Object.values(shared),
    ]);
    expect(files.length).toBeGreaterThan(3);
    expect(files.filter((path) => !sources.includes(`\`${path.split('/').at(-1)}\``))).toEqual([]);
  });
});

describe('the Monte Carlo estimate', () => {
  it('converges on pi, and its error band shrinks with the square root of the darts', async () => {
    const { estimate, lines } = (await run(monteCarlo, upTo(64), { darts: 5_000 })) as {
      estimate: number;
      lines: { series: [{ low: number[]; high: number[] }] };
    };
    expect(Math.abs(estimate - Math.PI)).toBeLessThan(0.02);
    const [{ low, high }] = lines.series;
    const width = (i: number) => high[i]! - low[i]!;
    expect(width(3) / width(63)).toBeCloseTo(4, 0);
  });
});

describe('the table', () => {
  /** As the New job page reads the file. */
  const byMonth = async (text: string) => {
    const reduced = await run(weatherTable, readText(text).rows);
    return reduced as {
      days: number;
      years: number;
      byMonth: { month: string; 'rain, mm': number }[];
    };
  };

  it('adds up to the rain of the whole table', async () => {
    const text = shipped('/samples/seattle-weather.csv');
    const { days, years, byMonth: months } = await byMonth(text);
    expect([days, years, months.length]).toEqual([1461, 4, 12]);
    const plain = text
      .trimEnd()
      .split('\n')
      .slice(1)
      .reduce((sum, line) => sum + Number(line.split(',')[1]), 0);
    // Each month is rounded to a millimetre a year.
    expect(
      Math.abs(months.reduce((sum, month) => sum + month['rain, mm'], 0) - plain / 4),
    ).toBeLessThan(6);
  });

  const header = 'date,precipitation,temp_max,temp_min,wind,weather';
  const days = ['2024-01-01,10.9,10.6,2.8,4.5,rain', '2024-01-02,0.9,11.6,3.8,4.5,rain'];
  it('gives the same result with decimal commas', async () => {
    const lines = [header, ...days];
    const clean = await byMonth(lines.join('\n'));
    expect(clean.byMonth).toMatchObject([{ month: 'January', 'rain, mm': 12 }]);
    expect(
      await byMonth(
        lines.map((line) => line.replaceAll(',', ';').replaceAll('.', ',')).join('\r\n'),
      ),
    ).toEqual(clean);
  });

  it.each(['02/01/2024,0.9,11.6,3.8,,', '2024-01-03,,11.6,3.8,,'])(
    'refuses the row %j, and names the expected columns',
    async (row) => {
      await expect(byMonth([header, ...days, row].join('\n'))).rejects.toThrow(
        'Not a day with date, precipitation, temp_max and temp_min: {"date"',
      );
    },
  );
});

describe('the similar sentences', () => {
  it('lists the pairs whose vectors are closest, the closest first', async () => {
    const reduce = await load<(all: unknown[]) => { pairs: { first: string; second: string }[] }>(
      similarSentences.reduce!,
    );
    const angles = [0, 1, 2, 3, 2.1, 0.2];
    const { pairs } = reduce(
      angles.map((angle) => ({
        sentence: String(angle),
        vector: Float32Array.of(Math.cos(angle), Math.sin(angle)),
      })),
    );
    expect(pairs.map(({ first, second }) => `${first} ${second}`).join()).toBe(
      '2 2.1,0 0.2,1 0.2,3 2.1,0 1,1 2,2 3,1 2.1',
    );
    expect(pairs[0]).toMatchObject({ similarity: 0.995 });
  });

  it('says where to get each file that it wants', () => {
    for (const part of similarSentences.wanted!.flatMap((path) => path.split('/')))
      expect(similarSentences.code.split('import')[0]).toContain(part);
  });
});

describe('the learning task', () => {
  it('classifies unseen penguins, and draws the decision map', async () => {
    const { accuracyOfUnseenBirds, image } = (await run(penguins, upTo(3), {
      grid: [8, 6],
      epochs: 60,
    })) as {
      accuracyOfUnseenBirds: number;
      image: { width: number; height: number; rgba: Uint8Array };
    };
    expect(accuracyOfUnseenBirds).toBeGreaterThan(0.9);
    expect(image.rgba).toHaveLength(image.width * image.height * 4);
  });
});
