// The contract of the API, for Node and for browsers. Each `run` may be serialised into a page, so
// it must be self-contained.
import type { LullError } from '../errors.ts';
import type { Lull } from '../../api/types.ts';

export interface ApiContractCase {
  readonly name: string;
  readonly run: (net: Lull) => Promise<unknown>;
  readonly expected: unknown;
}

/** What the `expect` of Vitest and of Playwright have in common. */
interface Matchers {
  any(type: unknown): unknown;
  objectContaining(fields: Record<string, unknown>): unknown;
  stringContaining(text: string): unknown;
}

export const apiContractCases = (expect: Matchers) =>
  ({
    order: {
      name: 'map gives results in order, as completed and folded',
      async run(net) {
        const job = net.map(
          (n: number, task) => n * (task.args as number),
          { range: [0, 300] },
          { name: 'Triples', args: 3 },
        );
        const first = job.state;
        const completed = new Set<number>();
        for await (const { index } of job.asCompleted()) completed.add(index);
        const [values, sum, state] = [
          await job.values(),
          await job.reduce((total, value) => total + value, 0),
          await job.done,
        ];
        return {
          first,
          completed: completed.size,
          values,
          sum,
          state,
          name: job.name,
          args: job.args,
          committed: job.progress.committed,
        };
      },
      expected: {
        first: 'uploading',
        completed: 300,
        values: Array.from({ length: 300 }, (_, n) => n * 3),
        sum: 134_550,
        state: 'done',
        name: 'Triples',
        args: 3,
        committed: 300,
      },
    },
    types: {
      name: 'values keep their types in both directions',
      async run(net) {
        const item = {
          big: 2n ** 70n,
          date: new Date(5),
          map: new Map([[1, -0]]),
          floats: new Float32Array([0.5, NaN]),
        };
        const [value] = await net.map((same: typeof item) => same, [item]).values();
        const { big, date, map, floats } = value!;
        return [
          String(big),
          date.getTime(),
          Object.is(map.get(1), -0),
          floats.constructor.name,
          floats.join(),
        ];
      },
      expected: ['1180591620717411303424', 5, true, 'Float32Array', '0.5,NaN'],
    },
    failure: {
      name: 'a failed item has its error with the donor’s stack, and can be retried',
      async run(net) {
        const job = net.map(
          function picky(n: number) {
            if (n === 1) throw new RangeError('One is no good.');
            return n;
          },
          [0, 1, 2],
          { open: true },
        );
        const errors: unknown[] = [];
        for await (const result of job) {
          if ('error' in result) errors.push({ ...result.error, index: result.index });
          if (result.index === 2) break;
        }
        await job.retry();
        await job.close();
        return {
          errors,
          values: await job
            .values()
            .catch((error: AggregateError) => [
              error.name,
              ...error.errors.map(({ index, message, stack }) => ({ index, message, stack })),
            ]),
        };
      },
      expected: {
        errors: [
          expect.objectContaining({
            index: 1,
            input: 1,
            name: 'RangeError',
            message: 'One is no good.',
          }),
        ],
        values: [
          'AggregateError',
          { index: 1, message: 'Item 1: One is no good.', stack: expect.stringContaining('picky') },
        ],
      },
    },
    badInput: {
      name: 'bad input is refused with a code',
      async run(net) {
        const code = 'export default (n) => n';
        const calls = [
          net.submit({ code, inputs: { items: [1] }, priority: 1_000 }),
          net.submit({ code, inputs: { items: [1] }, runtime: 'cobol' as never }),
          net.submit({ code, inputs: { range: [0, 1e9] } }),
          net.find('no id'),
          net.get('no hash'),
        ];
        return Promise.all(calls.map((call) => call.catch((error: LullError) => error.code)));
      },
      expected: ['bad-input', 'bad-input', 'too-large', 'bad-input', 'bad-input'],
    },
    outerVariable: {
      name: 'an outer variable is named at submission',
      async run(net) {
        const offset = Math.random();
        const add = (n: unknown) => Number(n) + offset;
        const outcomes = await Promise.allSettled([
          net.map(add, [1]).ready,
          net.wrap((n: number) => n + offset)(1),
          net.host(add),
        ]);
        return outcomes.map(
          (outcome) => 'reason' in outcome && /`offset`/.test(String(outcome.reason)),
        );
      },
      expected: [true, true, true],
    },
    openJob: {
      name: 'an open job takes more input, and wrap makes calls of it',
      async run(net) {
        const job = net.map((n: number) => n + 1, [1], { open: true });
        const at = await job.append([2, 3]);
        await job.close();
        const late = await job.append([4]).catch((error: LullError) => error.code);
        const add = net.wrap((a: number, b: number) => {
          if (a < 0) throw new RangeError('Negative.');
          return a + b;
        });
        const sums = await Promise.all(Array.from({ length: 300 }, (_, n) => add(n, 2)));
        const failed = await add(-1, 2).catch((error: Error) => error.message);
        await add.close();
        return { at, late, values: await job.values(), sums, failed };
      },
      expected: {
        at: 1,
        late: 'job-ended',
        values: [2, 3, 4],
        sums: Array.from({ length: 300 }, (_, n) => n + 2),
        failed: 'Negative.',
      },
    },
    controls: {
      name: 'a job is paused, resumed, reprioritised and cancelled',
      async run(net) {
        const job = await net.submit({
          code: 'export default () => new Promise(() => {})',
          inputs: { range: [0, 1] },
        });
        const reaches = (isThere: () => boolean) =>
          new Promise<boolean>((resolve) =>
            isThere() ? resolve(true) : job.subscribe(() => isThere() && resolve(true)),
          );
        await job.pause();
        const paused = await reaches(() => job.state === 'paused');
        await job.setPriority(5);
        await job.resume();
        const resumed = await reaches(() => job.state !== 'paused');
        await job.cancel();
        return { paused, resumed, end: await job.done };
      },
      expected: { paused: true, resumed: true, end: 'cancelled' },
    },
    inspection: {
      name: 'a job is found again and inspected',
      async run(net) {
        const code = 'export default (row) => row.a + row.b';
        const { id } = await net.submit({
          code,
          inputs: { table: new File(['a,b\n1,2.50\n3,4\n'], 'rows.csv') },
        });
        const job = await net.find(id);
        await job.done;
        return {
          listed: [net.jobs(), await net.findJobs()].map((jobs) =>
            jobs.some((other) => other.id === id),
          ),
          name: job.name,
          isMine: job.submitter === net.self.identity,
          peeked: await job.peek(1, 5),
          inputs: await job.inputs(0, 1),
          cells: (await job.cells(0, 1))[0]?.length,
          source: await job.source(),
          findings: await job.findings(),
          spans: (await job.overview()).spans.length,
          status: typeof (await job.status()).message,
        };
      },
      expected: {
        listed: [true, true],
        name: 'map',
        isMine: true,
        peeked: [expect.objectContaining({ index: 1, value: 7 })],
        inputs: [{ a: 1, b: 2.5 }],
        cells: 2,
        source: { runtime: 'js', code: 'export default (row) => row.a + row.b', reduce: null },
        findings: [],
        spans: expect.any(Number),
        status: 'string',
      },
    },
    data: {
      name: 'data is stored and read back',
      async run(net) {
        const bytes = Uint8Array.from({ length: 3_000_000 }, (_, at) => (at * at) % 251);
        const read = new Uint8Array(await (await net.get(await net.put(bytes))).arrayBuffer());
        return { size: read.length, isSame: read.every((byte, at) => byte === bytes[at]) };
      },
      expected: { size: 3_000_000, isSame: true },
    },
    files: {
      name: 'files go in as items and as shared files, and come back as results',
      async run(net) {
        const code = `export default async (file, task) => new File([await task.text('head.txt'), await file.text()], 'new-' + file.name)`;
        const job = net.map(
          code,
          { files: [new File(['body'], 'a.txt')] },
          { shared: { 'head.txt': new Blob(['head ']) } },
        );
        const [file] = (await job.values()) as [File];
        return [file.name, await file.text()];
      },
      expected: ['new-a.txt', 'head body'],
    },
    reduce: {
      name: 'a reduce step sees numbers, files and images',
      async run(net) {
        const code = `export default (n) => ({ n, file: new File(['x'.repeat(n)], n + '.txt'), image: new ImageData(n, 1) })`;
        const reduce = `export default async (values) => {
        const seen = [];
        for await (const { n, file, image } of values) seen.push([n, file.name, await file.text(), image.width, image.data.length]);
        return seen;
      }`;
        return net.map(code, [1, 2], { reduce }).reduced();
      },
      expected: [
        [1, '1.txt', 'x', 1, 4],
        [2, '2.txt', 'xx', 2, 8],
      ],
    },
    checked: {
      name: 'a checked job is computed by two donors, and a seed repeats',
      async run(net) {
        const draw = (options: object) =>
          net.map((_: number, task) => task.random(), [0], { seed: 7, ...options }).results();
        const [[checked], [plain]] = await Promise.all([draw({ redundancy: 2 }), draw({})]);
        return (
          'value' in checked! &&
          'value' in plain! && { donors: checked.by.length, isSame: checked.value === plain.value }
        );
      },
      expected: { donors: 2, isSame: true },
    },
  }) satisfies Record<string, ApiContractCase>;
