import { expect, test } from 'vitest';
import { parseArguments } from './parse-arguments.ts';
import { UsageError } from './commands/definition.ts';

test.each([
  [[]],
  [['mop']],
  [['map']],
  [['map', 'job.mjs', '--range', '1-2']],
  [['map', 'job.mjs', 'in.ndjson', '--range', '1..2']],
  [['map', 'job.mjs', 'a', 'b']],
  [['map', 'job.mjs', '--args', '{by: 2}']],
  [['map', 'job.mjs', '--item-seconds', 'ten']],
  [['map', 'job.mjs', '--unknown']],
  [['map', 'job.mjs', 'in.ndjson', '--table', 'sweep.csv']],
  [['map', 'job.mjs', '--table', 'sweep.csv', '--decimal', ':']],
  [['map', 'job.mjs', '--files']],
  [['map', 'job.mjs', '--json', '--csv']],
  [['map', 'job.mjs', ':::', 'a']],
  [['run']],
  [['run', 'tree', '{}', ':::', 'a']],
  [['status', 'abc']],
  [['results', 'f'.repeat(64), '--url', 'mailto:nobody']],
])('%j is rejected with a usage error', (argv) => {
  expect(() => parseArguments(argv, {})).toThrow(UsageError);
});

test('a range may start below zero, and the path of --url is ignored', () => {
  expect(
    parseArguments(['map', 'job.mjs', '--range=-3..4'], { LULL_URL: 'https://lull.example/jobs' }),
  ).toMatchObject({
    input: { range: [-3, 4] },
    url: 'https://lull.example',
  });
});

function warningsOf(line: string): string[] {
  const warnings: string[] = [];
  parseArguments(line.split(' '), {}, (warning) => warnings.push(warning));
  return warnings;
}

test.each([
  ['start --from Ada', '--from has no effect without --private.'],
  ['map job.mjs --sheet Data', '--sheet has no effect without --table.'],
  ['map job.mjs --range 0..1 --lines', '--lines has no effect with --range or --table.'],
])('lull %s continues with a warning', (line, warning) => {
  expect(warningsOf(line)).toEqual([warning]);
});

test.each(['map job.mjs --replicas 3', '--port 9000 map job.mjs', 'host app.mjs --redundancy 5'])(
  'lull %s is refused, because the flag belongs to another command',
  (line) => expect(() => warningsOf(line)).toThrow('Unknown option'),
);

test('an invitation that is too long is refused', () => {
  expect(() => parseArguments(['start', '--invite', '--purpose', 'x'.repeat(201)], {})).toThrow(
    '--purpose may have at most 200 characters.',
  );
});

test('flags may precede the command, and the last value counts', () => {
  const argv =
    '--url https://a.example --quiet --name=map map job.mjs --name b --shared x --shared y --no-formula-guard'.split(
      ' ',
    );
  expect(parseArguments(argv, {})).toMatchObject({
    url: 'https://a.example',
    quiet: true,
    options: { name: 'b' },
    shared: ['x', 'y'],
    formulaGuard: false,
  });
  expect(warningsOf(argv.join(' '))).toEqual([]);
});

test('lull donors takes the limits of a donor', () => {
  const argv = [
    'donors',
    '2',
    '--memory',
    '256',
    '--no-on-battery',
    '--jobs',
    'followed',
    '--follow',
    'a'.repeat(64),
  ];
  expect(parseArguments(argv, {})).toMatchObject({
    count: 2,
    limits: { memoryMiB: 256, onBattery: false, jobs: 'followed', follow: ['a'.repeat(64)] },
  });
  expect(() => parseArguments(['donors', '--share-of-time', '5'], {})).toThrow(
    '--share-of-time must be an integer from 10 to 100, not "5".',
  );
});

test('each command has its own help, whose examples are valid', () => {
  const textOf = (...argv: string[]) => (parseArguments(argv, {}) as { text: string }).text;
  const names = [...textOf('help').matchAll(/^ {2}([a-z]+) {2,}[A-Z]/gm)]
    .map(([, name]) => name!)
    .filter((name) => !['help', 'operator'].includes(name));
  expect(names).toEqual(expect.arrayContaining(['map', 'jobs', 'retry', 'start']));
  for (const name of names) {
    const examples = textOf(name, '--help').split('Examples:\n')[1]!.trim().split('\n');
    for (const example of examples) {
      const line = example.replace(/ [<>|] .*/, '').replaceAll(/\$(JOB|APP)/g, 'f'.repeat(64));
      const argv = [...line.matchAll(/'([^']*)'|\S+/g)]
        .map(([word, quoted]) => quoted ?? word)
        .slice(1);
      const warnings: string[] = [];
      expect([
        parseArguments(argv, {}, (warning) => warnings.push(warning)).kind,
        warnings,
      ]).toEqual([name, []]);
    }
  }
});

test('a misspelt variable gets a warning, or an error if it would expose something', () => {
  const warnings: string[] = [];
  const env = { LULL_IDENTTY: 'a', FULL_URL: 'b', HOME: 'c' };
  parseArguments(['jobs'], env, (message) => warnings.push(message));
  expect(warnings).toEqual(['Unknown variable "LULL_IDENTTY". Did you mean "LULL_IDENTITY"?']);
  expect(() => parseArguments(['jobs'], { LULL_URL_2: 'a' })).not.toThrow();
  expect(() => parseArguments(['jobs'], { LULL_ULR: 'https://lull.example/#join=0' })).toThrow(
    '"LULL_URL"?',
  );
});
