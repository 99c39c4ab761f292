/// <reference types="node" />
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { inPageTerms } from './page-terms.ts';

const spelling =
  /[ (]--[a-z]{3}|\blimits[.=][a-z{]|[`"]lull [a-z]|(?:with|set) \w+: (?:\d|false|")/;
/** These name the options of compilers and of pip, or reach no job's page. */
const elsewhere = /cargo build|--use abort|pip download|--identity|lull apps restart/;

test('no message that can reach a page names an option as code or the terminal spells it', () => {
  const sentences = [
    'worker',
    'web/lib',
    'web/protocol',
    'web/platform',
    'web/kernel',
    'web/data',
    'web/client/sdk',
  ]
    .flatMap((folder) =>
      readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => `${folder}/${name}`),
    )
    .filter((path) => path.endsWith('.ts') && !/\.test\.|testing/.test(path))
    .flatMap((path) => readFileSync(path, 'utf8').split('\n'))
    .filter((line) => /\.['"`][;,]?$|or more`/.test(line) && !/^\s*(?:\/\/|\/?\*)/.test(line))
    .map((line) => line.replaceAll('\\`', '`').replaceAll(/\$\{[^}]*\}/g, '…'))
    .filter((line) => spelling.test(line) && !elsewhere.test(line));
  expect(sentences.length).toBeGreaterThan(10);
  expect(sentences.map(inPageTerms).filter((line) => spelling.test(line))).toEqual([]);
});

test.each([
  ['Delete some with `lull delete` or on the Jobs page.', 'Delete some on the Jobs page.'],
  ['Raise limits.memoryMiB (--memory) to 68', 'Raise the job’s “Memory” to 68'],
])('%s', (message, onPage) => expect(inPageTerms(message)).toBe(onPage));
