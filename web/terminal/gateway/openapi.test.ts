import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { openApi } from './openapi.ts';

/** Each route, parameter, media type and field, as a path. */
function* namesIn(node: unknown, path: string): Generator<string> {
  if (typeof node !== 'object' || node === null) return;
  for (const [key, value] of Object.entries(node)) {
    const isNamed = /(^paths( \S+)?|properties|content|schemas)$/.test(path);
    const isParameter = path.endsWith('parameters');
    const here =
      Array.isArray(node) && !isParameter
        ? path
        : `${path} ${isParameter ? (value as { name: string }).name : key}`;
    if (isNamed || isParameter) yield here.replaceAll(/ (properties|anyOf|content)\b/g, '');
    yield* namesIn(value, here);
  }
}

test('the HTTP API keeps every route and field', () => {
  const { paths, components } = openApi('');
  const names = new Set([...namesIn(paths, 'paths'), ...namesIn(components.schemas, 'schemas')]);
  const recorded = readFileSync(
    new URL('../../client/api/golden/http.txt', import.meta.url),
    'utf8',
  ).trimEnd();
  expect(recorded.split('\n').filter((name) => !names.has(name))).toEqual([]);
});
