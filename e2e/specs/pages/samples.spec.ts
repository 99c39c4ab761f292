// Opens and submits each gallery sample, and checks its picture against what is known of its
// subject.
import { readFileSync } from 'node:fs';
import type { Locator, Page } from '@playwright/test';
import { fractal, type FractalArgs } from '../../../web/dashboard/samples/fractal.ts';
import { gallery } from '../../../web/dashboard/samples/gallery.ts';
import { expect, sharedGroup, test } from '../../harness/cluster.ts';
import { goTo } from '../../harness/navigation.ts';
import { donate } from '../../harness/profile.ts';
import { siteWithWheels } from '../../harness/python-wheels.ts';
import { expectWordBars } from '../../harness/word-bars.ts';

type Point = readonly [x: number, y: number];

const group = sharedGroup(1, { env: siteWithWheels });
test.beforeAll(() => donate(group.donors[0]!.page, { cores: 2 }));

const dataOf = (name: string) =>
  readFileSync(new URL(`../../../public/samples/${name}`, import.meta.url), 'utf8');
const reduced = (page: Page) => page.getByLabel('Reduced result');

/** The red, green, blue and alpha of each point. */
const coloursAt = (canvas: Locator, points: readonly Point[]) =>
  canvas.evaluate((element: HTMLCanvasElement, all) => {
    const { data, width } = element
      .getContext('2d')!
      .getImageData(0, 0, element.width, element.height);
    return all.map(([x, y]) => [...data.subarray(4 * (y * width + x), 4 * (y * width + x + 1))]);
  }, points);

/** The SVG text of a drawing, once the browser has decoded it. */
async function svgOf(drawing: Locator): Promise<string> {
  await drawing.evaluate((image: HTMLImageElement) => image.decode());
  return decodeURIComponent((await drawing.getAttribute('src'))!);
}

/** Whether the orbit of a point stays bounded for this many steps. */
function staysBounded(re: number, im: number, steps: number): boolean {
  let [a, b] = [0, 0];
  for (let n = 0; n < steps && a * a + b * b <= 256; n++)
    [a, b] = [a * a - b * b + re, 2 * a * b + im];
  return a * a + b * b <= 256;
}

const pictureChecks: Readonly<Record<string, (page: Page) => Promise<void>>> = {
  async fractal(page) {
    const { width, height, centre, span } = fractal.args as FractalArgs;
    const canvas = page.getByRole('img', { name: /96 of 96 tiles painted/ });
    const grid = Array.from({ length: 48 * 32 }, (_, n): Point => [
      32 * (n % 48),
      32 * Math.floor(n / 48),
    ]);
    // The set is dark, and so a pixel is dark exactly if its four samples are in it.
    const inSet = grid.map(([x, y]) =>
      [0, 1, 2, 3].every((s) =>
        staysBounded(
          centre[0] + ((x + (s & 1) / 2 - width / 2) * span) / width,
          centre[1] - ((y + (s >> 1) / 2 - height / 2) * span) / width,
          999,
        ),
      ),
    );
    expect(new Set(inSet).size).toBe(2);
    const colours = (await coloursAt(canvas, grid)).map(String);
    // Orbits at the boundary depend on rounding.
    expect(
      colours.filter((colour, n) => (colour === '5,12,16,255') !== inSet[n]).length,
    ).toBeLessThan(5);
    expect(new Set(colours).size).toBeGreaterThan(200);
  },

  async table(page) {
    const days = dataOf('seattle-weather.csv')
      .split('\n')
      .map((line) => line.split(','));
    const rainIn = (month: number) =>
      days
        .filter(([date]) => Number(date!.slice(5, 7)) === month)
        .reduce((sum, [, mm]) => sum + Number(mm), 0);
    await expect(reduced(page).locator('tbody tr td:nth-child(4)')).toHaveText(
      Array.from({ length: 12 }, (_, n) => String(Math.round(rainIn(n + 1) / 4))),
    );
    const december = days.filter(([date]) => date!.slice(5, 7) === '12');
    const median = (column: number) =>
      december.map((day) => Number(day[column])).toSorted((a, b) => a - b)[december.length >> 1];
    await expect(
      reduced(page).getByRole('img', {
        name: `warmest of the day, at the end ${median(2)}; coldest of the day, at the end ${median(3)}`,
      }),
    ).toBeVisible();
  },

  async sweep(page) {
    const svg = await svgOf(reduced(page).getByRole('img', { name: /^How many fall ill/ }));
    const rows = dataOf('epidemics.csv')
      .trim()
      .split('\n')
      .slice(1)
      .map((line) => line.split(',').map(Number));
    const greens = [...svg.matchAll(/<rect .*?rgb\(\d+, (\d+)/g)].map(([, green]) => Number(green));
    // Where each ill person infects less than one other, nobody falls ill and the cell is darkest.
    const greensWhere = (infects: (others: number) => boolean) =>
      rows.flatMap(([r0, vaccinated], n) =>
        infects(r0! * (1 - vaccinated! / 100)) ? [greens[n]!] : [],
      );
    expect(Math.max(...greensWhere((others) => others < 0.9))).toBeLessThan(3);
    expect(Math.min(...greensWhere((others) => others > 1.5))).toBeGreaterThan(30);
    expect(greens.length).toBeGreaterThan(rows.length);
  },

  async patterns(page) {
    const canvas = page.getByRole('img', { name: /15 of 15 tiles painted/ });
    // The middle tile is a maze, so a line across it meets much of both colours.
    const line = Array.from({ length: 128 }, (_, x): Point => [256 + x, 192]);
    const reds = (await coloursAt(canvas, line)).map(([red]) => red!);
    expect(reds.filter((red) => red < 80).length).toBeGreaterThan(15);
    expect(reds.filter((red) => red > 150).length).toBeGreaterThan(15);
  },

  async trees(page) {
    const svg = await svgOf(reduced(page).getByRole('img', { name: /^The tree of 12 species/ }));
    const species = [...dataOf('primates.fasta').matchAll(/^>(\S+)/gm)].map(([, name]) =>
      name!.replaceAll('_', ' '),
    );
    const leaves = [...svg.matchAll(/<text x="[\d.]+" y="[\d.]+">([^<]+)/g)].map(
      ([, name]) => name!,
    );
    expect(leaves.toSorted()).toEqual(species.toSorted());
    // The African apes form one branch, so their leaves are adjacent.
    expect(leaves.map((name) => Number(/Human|Chimpanzee|Gorilla/.test(name))).join('')).toMatch(
      /^0*1110*$/,
    );
    expect(svg).toContain('class="support">100<');
  },

  async penguins(page) {
    // Beaks that are typical of Adelie, Chinstrap and Gentoo penguins, beside the data points.
    const beaks = [
      [33, 20.5],
      [57, 21],
      [55, 13.5],
    ] as const;
    const points = beaks.map(([length, depth]): Point => [
      Math.round(((length - 32) / 28) * 756),
      Math.round(((22 - depth) / 9.5) * 564),
    ]);
    const colours = await coloursAt(
      reduced(page).getByRole('img', { name: /^beak length across/ }),
      points,
    );
    const strongest = colours.map(
      (colour) => ['red', 'green', 'blue'][colour.indexOf(Math.max(...colour.slice(0, 3)))],
    );
    expect(strongest).toEqual(['red', 'blue', 'green']);
  },

  'word-count': (page) => expectWordBars(page, dataOf('genesis-to-samuel.txt')),
};

/** These compute for long. Unit tests check their results, and the others draw the same way. */
const longSamples = ['fractal', 'sweep', 'penguins', 'patterns'];
/** job-lifecycle.spec.ts submits the word count too. */
const soakOnly = [...longSamples, 'word-count'];

for (const { id, name, picture } of gallery)
  test(
    `${name} ends in: ${picture}`,
    { tag: soakOnly.includes(id) ? ['@soak-only'] : [] },
    async () => {
      const { page } = group.submitter;
      await goTo(page, '/samples');
      await page.getByRole('link', { name }).click();
      await expect(page.getByText(`Filled in: ${name}.`)).toBeVisible();
      await page.getByRole('button', { name: 'Submit job' }).click();
      await expect(page.getByRole('status').filter({ hasText: 'done' }).first()).toBeVisible({
        timeout: 280_000,
      });
      await pictureChecks[id]!(page);
      await expect(page.getByText(/\bfailed:/)).toHaveCount(0);
    },
  );
