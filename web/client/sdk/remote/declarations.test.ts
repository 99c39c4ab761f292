// /sdk.d.ts is self-contained and matches the sources, and docs/reference/sdk.md names everything
// in it.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { sdkTypes } from '../../../dev/build/bundle-declarations.ts';
import { sdkScript } from '../../../dev/build/sdk-plugin.ts';

const root = path.resolve(import.meta.dirname, '../../../..');
const cache = path.join(root, 'node_modules', '.cache');
mkdirSync(cache, { recursive: true });
const folder = mkdtempSync(path.join(cache, 'sdk-types-'));
afterAll(() => rmSync(folder, { recursive: true }));

const types = await sdkTypes();
const documented = readFileSync(path.join(root, 'docs/reference/sdk.md'), 'utf8');
const source = (file: string) =>
  JSON.stringify(
    path.relative(folder, path.join(root, 'web/client/sdk', file)).replaceAll('\\', '/'),
  );

/** Programs to compile against the types. */
const programs = {
  useful: `
    import { connect, ItemError, LullError, type Job, type Net, type Result, type Task } from './sdk.js';
    const net: Net = await connect('https://lull.example', { timeoutMs: 5_000, signal: AbortSignal.timeout(1_000) });
    const job: Job = net.map((n: number, task: Task) => n * 2 + task.random(), [1, 2, 3], { name: 'doubles', args: { by: 2 } });
    const stop: () => void = job.subscribe(() => console.log(job.progress.committed, job.progress.etaSeconds ?? 'unknown'));
    for await (const result of job) {
      if ('error' in result) console.error(result.index, result.error.stack);
      else console.log(result.index, result.value, result.by[0]);
    }
    const all: Result[] = await job.results();
    const sum: number = await job.reduce((before, value) => before + (value as number), 0);
    stop();
    try {
      await job.values();
    } catch (error) {
      if (error instanceof LullError) console.log(error.code satisfies string);
      if (error instanceof AggregateError) for (const item of error.errors) if (item instanceof ItemError) console.log(item.index, item.cause.input);
    }
    const ref = await net.put(new Blob(['a\\nb']), { onProgress: (done, of) => console.log(done / of) });
    const open = await net.submit({ name: 'open', code: 'export default (line) => line', inputs: { lines: ref }, open: true });
    await open.append(['c']);
    const blob: Blob = await net.get(ref);
    console.log(all.length, sum, blob.size, net.self.name, net.peers().length, net.metrics().contributed.items, net.kept);
  `,
  wrongItems: `import { connect } from './sdk.js'; (await connect()).map((n: number) => n, ['text']);`,
  wrongName: `import { connect } from './sdk.js'; (await connect()).donut(true);`,
  sources: `
    import type * as told from './sdk.js';
    import type * as types from ${source('../api/types.ts')};
    import type * as remote from ${source('../api/connection-types.ts')};
    import type { LullErrorCode } from ${source('errors.ts')};
    import type { connect } from ${source('remote/connect.ts')};
    type Same<A, B> = [A] extends [B] ? ([B] extends [A] ? true : false) : false;
    // Ids are plain strings in the published types, and branded in the sources.
    type Alike<A, B> = [A] extends [B] ? Same<keyof A, keyof B> : false;
    export const same: [
      Same<keyof types.Lull, keyof told.Lull>, Same<keyof types.Job, keyof told.Job>, Same<keyof remote.Net, keyof told.Net>,
      Alike<types.Limits, told.Limits>, Alike<types.Metrics['resources'], told.ResourceState>, Same<LullErrorCode, told.LullErrorCode>,
      Same<keyof types.PeerInfo, keyof told.PeerInfo>, Alike<NonNullable<types.PeerInfo['offer']>, NonNullable<told.PeerInfo['offer']>>,
      Same<keyof types.Metrics['running'][number], keyof told.Running>, Same<types.Task, told.Task>,
    ] = [true, true, true, true, true, true, true, true, true, true];
    declare const made: typeof connect;
    export const shown: typeof told.connect = made;
  `,
  inferred: `
    import { connect, type Inputs, type Job, type Task } from './sdk.js';
    type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false;
    const yields = <Expected>() => <Value>(_: Job<Value>, __: Same<Value, Expected>) => undefined;
    await using net = await connect();
    const blob = new Blob([]);
    function* words() { yield 'word'; }
    async function* dates() { yield new Date(); }
    yields<number>()(net.map((n) => n, { range: [0, 9] }), true);
    yields<string>()(net.map((line) => line, { lines: blob }), true);
    yields<Uint8Array<ArrayBuffer>>()(net.map((chunk) => chunk, { chunks: blob, bytes: 9 }), true);
    yields<string>()(net.map((file) => file.name, { files: [new File([], 'a')] }), true);
    yields<string | number | boolean | null>()(net.map((row) => row['a'], { table: blob }), true);
    yields<number | null>()(net.map((row) => row.dose, { table: blob, types: { dose: 'number' } }), true);
    yields<number>()(net.map((row: { dose: number }) => row.dose, { table: blob }), true);
    yields<boolean>()(net.map((flag) => flag, { items: [true, false] }), true);
    yields<number>()(net.map((word) => word.length, words()), true);
    yields<Date>()(net.map(async (date) => date, dates()), true);
    yields<string>()(net.map((n) => n.toFixed(), { results: net.map((n) => n, [1]) }), true);
    yields<string[]>()(net.map((_, task) => task.args.names, [1], { args: { names: ['a'] } }), true);
    yields<number>()(net.map((n, { args }) => n * args.by, { range: [0, 9] }, { args: { by: 2 } }), true);
    yields<string>()(net.map<number, string>('export default String', { range: [0, 9] }), true);
    declare const untyped: Inputs;
    yields<string>()(net.map((word: string) => word, untyped), true);
    // @ts-expect-error: a range has numbers
    net.map((word: string) => word, { range: [0, 9] });
    // @ts-expect-error: lines are strings
    net.map((n: number) => n, { lines: blob });
    // @ts-expect-error: the generator yields strings
    net.map((n: number) => n, words());
    // @ts-expect-error: the earlier job's values are numbers
    net.map((word: string) => word, { results: net.map((n) => n, [1]) });
    // @ts-expect-error: the arguments have no such field
    net.map((_, task) => task.args.scale, [1], { args: { by: 2 } });
    const scale = (n: number, task: Task<{ by: number }>) => n * task.args.by;
    await using scaled = net.wrap(scale, { args: { by: 2 } });
    (await scaled.with({ signal: AbortSignal.abort() })(3)) satisfies number;
    // @ts-expect-error: the arguments have another type
    net.wrap(scale, { args: { by: '2' } });
    await using job = net.map(scale, [1], { args: { by: 2 } });
    for await (const { value } of job.each()) value satisfies number;
  `,
};
/** The compiler's diagnostics for each program. */
const complaints: Record<string, string> = {};

beforeAll(() => {
  writeFileSync(path.join(folder, 'sdk.d.ts'), types);
  writeFileSync(path.join(folder, 'sdk.js'), '');
  writeFileSync(path.join(folder, 'package.json'), '{ "type": "module" }');
  for (const [name, program] of Object.entries(programs))
    writeFileSync(path.join(folder, `${name}.ts`), `${program}\nexport {};\n`);
  const flags =
    '--noEmit --strict --exactOptionalPropertyTypes --target ES2023 --module ESNext --moduleResolution Bundler'.split(
      ' ',
    );
  const args = [
    ...flags,
    '--lib',
    'ES2023,DOM,DOM.Iterable',
    '--allowImportingTsExtensions',
    '--ignoreConfig',
    '--types',
    'node',
  ];
  const files = Object.keys(programs).map((name) => path.join(folder, `${name}.ts`));
  const compiler = path.join(root, 'node_modules/typescript/bin/tsc');
  const { stdout } = spawnSync(process.execPath, [compiler, ...args, ...files], {
    cwd: folder,
    encoding: 'utf8',
  });
  // Indented lines continue a diagnostic.
  for (const line of stdout.split(/\n(?! )/)) {
    const name = /^(?:.*\/)?(\w+)\.ts\(/.exec(line)?.[1] ?? 'elsewhere';
    if (line.trim() !== '') complaints[name] = `${complaints[name] ?? ''}${line}\n`;
  }
});

it('imports nothing', () => {
  expect(types).not.toMatch(/^import|\bfrom '/m);
});

it('exports the names that programs import, with their comments', () => {
  const names =
    `Amounts App AppCode AppCopy AppInfo AppMethod AppMethods AppSettings AppSource Apps CallTask ColumnType CommandResult
    ConnectOptions Constraint Contributor FaultCode Finding GetOptions GroupInfo HostOptions IdentityId Inputs ItemError
    ItemFailure Job JobId JobMethod JobMethods JobSpec JobState JobStatus ItemHistory Layer Limits Lull LullError LullErrorCode Member
    MemberState MemberStatus Metrics Net ObjectId ObjectRef OnCall Overview PeerId PeerInfo Progress PutOptions
    ReduceOptions ResourceState Result RunOptions Running Runtime SharedData Span TableCell TableOptions Task
    UpgradeOptions Upgraded Usage UsageOptions UsageRow WrapOptions Wrapped connect`.split(/\s+/);
  expect(/^export \{[^}]*/m.exec(types)?.[0].match(/\w+/g)).toEqual(expect.arrayContaining(names));
  expect(types).toContain('/** How long to wait for the site to respond.');
  expect(types).not.toMatch(/; *\/\*\*/);
});

it('describes a module that is small and has no imports either', async () => {
  const script = await sdkScript();
  expect(script).not.toMatch(/(?<!")\bfrom\s*["']|^import\b/m);
  expect(script.length).toBeLessThan(100_000);
});

it('compiles a standalone program', () => {
  expect(complaints['useful']).toBeUndefined();
});

it('infers items, arguments and values for every kind of input', () => {
  expect(complaints['inferred']).toBeUndefined();
});

it('rejects an ill-typed program', () => {
  expect(complaints['wrongItems']).toContain('TS');
  expect(complaints['wrongName']).toContain('donut');
});

it('matches the types in the sources', () => {
  expect(complaints['sources']).toBeUndefined();
  expect(complaints['elsewhere']).toBeUndefined();
});

it.each([
  'Lull',
  'Net',
  'ConnectOptions',
  'Job',
  'JobSpec',
  'Task',
  'ItemFailure',
  'Progress',
  'PutOptions',
  'GetOptions',
  'ReduceOptions',
])('docs/reference/sdk.md names all of %s', (name) => {
  const body = new RegExp(`^(?:interface|type) ${name}\\b[^{]*\\{\\n([\\s\\S]*?)^\\}`, 'm').exec(
    types,
  )?.[1];
  const members = [...body!.matchAll(/^ {2}(?:readonly )?(\w+)[?(<:]/gm)].map(
    ([, member]) => member!,
  );
  expect(members.length).toBeGreaterThan(0);
  expect(
    members.filter(
      (member) => !new RegExp(`\`[^\`\n]*\\b${member}\\b|^.*\\.${member}\\(`, 'm').test(documented),
    ),
  ).toEqual([]);
});

it('docs/reference/sdk.md names every error code', () => {
  const codes = [...types.matchAll(/^type (?:FaultCode|LullErrorCode) =([\s\S]*?);/gm)].flatMap(
    ([, union]) => [...union!.matchAll(/'([a-z-]+)'/g)].map(([, code]) => code!),
  );
  expect(codes.length).toBeGreaterThan(10);
  expect(codes.filter((code) => !documented.includes(`\`${code}\``))).toEqual([]);
});
