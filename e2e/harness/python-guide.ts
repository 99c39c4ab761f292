// Extracts what the manual tells a Python user to run first.
import { examplesOf } from './markdown-examples.ts';

const page = (path: string) => new URL(`../../docs/${path}`, import.meta.url);

/**
 * Returns the code block of the installation page that begins with `start`, with the address of
 * `site` filled in.
 */
export function installStep(start: string, site: string): string {
  const { code } = examplesOf(page('start/install.md')).find((one) => one.code.startsWith(start))!;
  return code.replace('https://lull.example', site);
}

/** The manual's command for pip. */
export const pipCommand = (site: string): string => installStep('pip install', site).trim();

/** The requirement that the manual's pip command installs. */
export const pipRequirement = (site: string): string => pipCommand(site).split('"')[1]!;

const sineOf = (period: number) =>
  Array.from({ length: 64 }, (_, at) => Math.sin((2 * Math.PI * at) / period)).join('\r\n');

/** The guide's first script with its data, and what it prints and saves. */
export const guide = {
  files: {
    'spectra.py': examplesOf(page('guides/python.md'))[0]!.code,
    'data/é4.txt': sineOf(4),
    'data/é8.txt': sineOf(8),
  },
  output: '[16, 8]\n',
  results: ['é4.txt.npy', 'é8.txt.npy'],
};
