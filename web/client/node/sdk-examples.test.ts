// The manual's examples that need no browser. sdk-examples.spec.ts runs the others.
import { compileFunction } from 'node:vm';
import { expect, test } from 'vitest';
import { documentedOutputOf } from '../../../e2e/harness/markdown-examples.ts';
import { embeddedExamples, needsBrowser, sdkExamples } from '../../../e2e/harness/sdk-examples.ts';
import * as sdk from '../sdk/remote/sdk.ts';
import { RunningNetwork } from './testing/running-network.ts';

const forConsole = sdkExamples.filter(({ info }) => info === 'site');

test.each(
  [...embeddedExamples.filter((one) => !needsBrowser(one)), ...forConsole].map(
    ({ place, code, info, runnable }) => [place, code, info, runnable],
  ),
)('%s prints the documented output', async (_, code, info, runnable) => {
  const network = await RunningNetwork.open('examples', 1);
  const printed: string[] = [];
  const log = (...parts: unknown[]) =>
    printed.push(
      parts.map((part) => (typeof part === 'string' ? part : JSON.stringify(part))).join(' '),
    );
  const body = runnable.replace(/^import (.*) from ['"].*\/sdk\.js['"];$/m, 'const $1 = sdk;');
  await compileFunction(`return (async () => { ${body} })()`, ['sdk', 'console', 'lull'])(
    { ...sdk, connect: () => network.throughFrame() },
    { log },
    info === 'site' ? network.inPage() : undefined,
  );
  expect(printed).toEqual(documentedOutputOf(code));
  expect(printed).not.toEqual([]);
});

test('every example is of a kind that is run', () => {
  const kinds = new Set(
    sdkExamples.map(({ language, info }) => `${language} ${info.replace(/=.*/, '')}`.trim()),
  );
  expect(kinds).toEqual(
    new Set(['html', 'js', 'js site', 'js file', 'ts', 'ts node', 'ts file', 'sh']),
  );
});
