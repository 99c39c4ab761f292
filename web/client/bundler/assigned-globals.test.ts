import { describe, expect, test } from 'vitest';
import { bundleProject } from './testing/bundle-project.ts';
import { engines } from './testing/engines.ts';

describe.each(engines)('on $name', (engine) => {
  const bundle = bundleProject.bind(undefined, engine);

  const valueOf = async (old: string, expression: string) =>
    (
      await bundle(`import old from './old.cjs'; export default () => ${expression};`, {
        'src/old.cjs': old,
      })
    ).run();

  test.each([
    ['setImmediate = () => 7;', 'setImmediate()'],
    ['({ setImmediate, clearImmediate = () => 7 } = { setImmediate: 0 });', 'clearImmediate()'],
    ['process = { pid: 7 };', 'process.pid'],
    ['global.process = { pid: 7 };', 'process.pid'],
    ['Buffer = { size: 3 }; globalThis.Buffer = { size: Buffer.size + 4 };', 'Buffer.size'],
    ['global = globalThis; global.seven = 7;', 'seven'],
    ['var process = { pid: 7 }; process = { ...process }; exports.pid = process.pid;', 'old.pid'],
    [
      'if (typeof Module === "undefined") Module = {}; for (key in { a: 1 }) Module[key] = 7;',
      'Module.a',
    ],
    ['exports = module.exports = { seven: 7 };', 'old.seven'],
  ])('CommonJS may run %s', async (old, expression) => {
    expect(await valueOf(old, expression)).toBe(7);
  });

  test("a fallback for a missing global leaves Lull's version in force, as it leaves Node's", async () => {
    const old = `if (typeof setImmediate === 'undefined') { setImmediate = () => {}; clearImmediate = 0; }
    globalThis.process = globalThis.process || {};
    Buffer ??= {};`;
    const later = `new Promise((resolve) => setImmediate(() => process.nextTick(resolve, Buffer.from('a')[0])))`;
    expect(await valueOf(old, later)).toBe(97);
  });

  test('a module may replace a supplied global, but not create one', async () => {
    const files = {
      'src/set.ts':
        'export {}; declare var process: object; process = { pid: 3 }; (globalThis as any).setImmediate = () => 4;',
    };
    const job = `import './set.ts'; export default () => { Buffer = process.pid + setImmediate(); try { typo = 1; } catch { return Buffer; } };`;
    expect(await (await bundle(job, files)).run()).toBe(7);
  });
});
