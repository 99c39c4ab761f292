/// <reference types="node" />
// The Python engine for the tests in web/python: one request and one response per line, in typed
// JSON.
import { createHash } from 'node:crypto';
import { createInterface } from 'node:readline';
import { wheelsImportedBy } from '../../../e2e/harness/python-wheels.ts';
import { encodeValue } from '../../../web/lib/encoding/value-codec.ts';
import { isSpentInterpreter } from '../../../web/protocol/jobs/interpreter-crash.ts';
import { decodeForPython, decodeValue } from '../../../web/data/values/decode-value.ts';
import { toJson } from '../../../web/data/values/write-json.ts';
import { parseTypedJson, toTypedJson } from '../../../web/data/text/json/typed-json.ts';
import { pythonAssets } from '../../../web/dev/build/python-assets.ts';
import { bytecodeOnDisk } from './bytecode-on-disk.ts';
import { EngineInNode, unpacked, type TestEngineJob } from './node-worker.ts';

interface Job extends Pick<TestEngineJob, 'code' | 'shared' | 'semantics'> {
  readonly args: unknown;
  /** Consecutive requests that name the same interpreter share it. Default: a clean one. */
  readonly interpreter?: string;
  /** Adds the real wheels of the packages that the code imports. */
  readonly withWheels?: boolean;
  /**
   * Each result has its item's last `checkpoint`, if any. With neither this nor `restored`, an item
   * resumes from the last checkpoint of those before it.
   */
  readonly checkpoints?: boolean;
  /** By index: the `checkpoint` to resume from. */
  readonly restored?: Readonly<Record<number, string>>;
  readonly items: readonly (readonly [index: number, item: unknown])[];
}

/** A Worker keeps the memory of every Python that it has started, and each wheel adds to that. */
const loadPerWorker = 20;
const bytecode = await bytecodeOnDisk();
const startEngine = () => EngineInNode.start('engines/python.ts', bytecode);
const assets = unpacked(await pythonAssets());
let engine = await startEngine();
let load = 0;
let openInterpreter: string | undefined;
/** The wheels of the last interpreter, if another job may get it. */
let reuseKey: string | undefined;
const failure = ({ name, message, stack }: Error) => ({ error: { name, message, stack } });

/** Like a donor, rewinds the last interpreter where it may, which is far cheaper than a new one. */
async function open({ withWheels, ...job }: Omit<Job, 'items'>): Promise<void> {
  // The test gateway's site serves empty files in their place.
  const others = job.shared.filter(({ role, content }) => role !== 'package' || content.length > 0);
  const own = others.filter(({ role }) => role === 'package');
  const wheels = (withWheels ? await wheelsImportedBy(job.code) : []).filter(
    (wheel) => !own.some(({ path }) => path.split('-')[0] === wheel.path.split('-')[0]),
  );
  const { seeded, checked } = job.semantics ?? {};
  const isRewindable = !seeded && !checked;
  const hashes = own.map(({ content }) => createHash('sha256').update(content).digest('hex'));
  const key = isRewindable ? [...wheels.map(({ path }) => path), ...hashes].join() : undefined;
  const isRewound = key !== undefined && key === reuseKey && (await engine.rewind());
  reuseKey = undefined;
  if (!isRewound) {
    if (load >= loadPerWorker) [engine, load] = [await engine.end().then(startEngine), 0];
    load += Math.max(1, wheels.length);
  }
  await engine.open({ ...job, shared: [...wheels, ...others], assets, isRewindable });
  reuseKey = key;
}

async function runItem(
  index: number,
  item: unknown,
  { checkpoints, restored }: Omit<Job, 'items'>,
) {
  const from = restored?.[index];
  if (checkpoints || restored)
    await engine.swapCheckpoint(from ? new Uint8Array(Buffer.from(from, 'base64')) : undefined);
  const outcome = await engine
    .runEncoded(encodeValue(item), index)
    .then((bytes) => ({ value: decodeForPython(bytes) }), failure);
  const { logs } = engine;
  const last = checkpoints && (await engine.swapCheckpoint());
  return {
    index,
    ...outcome,
    logs,
    ...(last && { checkpoint: Buffer.from(last).toString('base64') }),
  };
}

async function compute({ items, interpreter, ...job }: Job): Promise<object[]> {
  if (interpreter === undefined || interpreter !== openInterpreter) {
    openInterpreter = undefined;
    await open(job);
    openInterpreter = interpreter;
  }
  const results: object[] = [];
  for (const [index, item] of items) {
    const result = await runItem(index, item, job);
    const isSpent = 'error' in result && isSpentInterpreter(result.error);
    results.push(isSpent ? await open(job).then(() => runItem(index, item, job)) : result);
  }
  return results;
}

for await (const line of createInterface(process.stdin)) {
  const request = parseTypedJson(line) as Job | { readonly show: unknown };
  if ('show' in request) console.log(toJson(decodeValue(encodeValue(request.show))));
  else
    console.log(
      toTypedJson(
        await compute(request).catch((error: Error) =>
          request.items.map(([index]) => ({ index, ...failure(error) })),
        ),
      ),
    );
}
await engine.end();
