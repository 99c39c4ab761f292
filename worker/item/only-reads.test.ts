import { expect, test } from 'vitest';
import { onlyReads } from './only-reads.ts';

const job = (body: string) =>
  `export default (n, task) => { const { list, rows } = task.args; ${body} };`;

test.each([
  'return rows[n % rows.length].x * 2;',
  'let sum = 0; for (let i = 0; i < n; i++) sum += list[i]; return sum;',
  'const out = []; for (const row of rows) out.push(row); out[0] = 1; return out;',
  'const seen = new Map(); seen.set(n, list); return [[...list].sort(), list.slice().reverse()];',
])('code only reads in: %s', (body) => {
  expect(onlyReads(job(body))).toBe(true);
});

test.each([
  'list[0] = 1;',
  'task.args.cache ??= 1;',
  'rows[0].x++;',
  'delete rows[0]?.x;',
  '[list[0]] = [1];',
  '({ a: list[0], ...rows[0].x } = n);',
  '({ a: list[0] = 1 } = n);',
  'for (list[0] of rows);',
  'list.sort();',
  'list?.[`pop`]();',
  "list['so' + 'rt']();",
  'const { pop } = list;',
  'Object.assign(list, [1]);',
  'rows.forEach(Object.freeze);',
  'Reflect.set(list, 0, 1);',
  'const out = [...rows]; out[0].x = 1;',
  'let out = []; out = list; out.pop();',
  'let out = []; for (out of [list]) out.pop();',
  'let out = []; [out] = [list]; out.pop();',
  'const out = []; return ((out) => out.pop())(list);',
  'const out = []; try { throw list; } catch (out) { out.pop(); }',
  'const out = []; list.forEach(out.push, list);',
  'const box = { slice: () => list }; box.slice().pop();',
  'const Set = function () { return list; }; new Set().pop();',
  'new (class extends function () { return list; } { a = 1; })();',
  'syntax error',
])('code may write in: %s', (body) => {
  expect(onlyReads(job(body))).toBe(false);
});
