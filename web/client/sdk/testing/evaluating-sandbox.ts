// A sandbox that runs a test's own JavaScript or WASI program in this realm, on a virtual clock. It
// has the real codecs and file reader, but no isolation, limits, metering or checkpoints.
import { compileFunction } from 'node:vm';
import { transform } from 'sucrase';
import type { EngineContext, Program } from '../../../../worker/engines/engine.ts';
import { describeThrown, withFields } from '../../../../worker/item/describe-error.ts';
import { JobArgs } from '../../../../worker/item/item-args.ts';
import { encodeResult, inputOf, taskIndexOf } from '../../../../worker/item/item-value-codec.ts';
import { PackedFiles } from '../../../../worker/item/packed-files.ts';
import { itemRandom } from '../../../../worker/item/random.ts';
import { heldFiles } from '../../../../worker/sandbox/in-memory-blobs.ts';
import { ResultBatch } from '../../../../worker/sandbox/result-batch.ts';
import { runCheck } from '../../../../worker/sandbox/run-check.ts';
import { SharedFiles } from '../../../../worker/sandbox/shared-file-reader.ts';
import { callableOf } from '../../../data/text/code/task-passing.ts';
import { decodeValue } from '../../../data/values/decode-value.ts';
import { concatBytes } from '../../../lib/bytes/bytes.ts';
import { encodePlain, encodeValue } from '../../../lib/encoding/value-codec.ts';
import { filesIn, readFiles } from '../../../lib/encoding/file-values.ts';
import { success, unwrap } from '../../../lib/outcome.ts';
import type { Sandbox } from '../../../platform/ports.ts';
import type {
  SandboxEvent,
  SandboxJob,
  SandboxSpan,
} from '../../../protocol/sandbox/sandbox-types.ts';
import type { VirtualClock } from '../../../kernel/testing/virtual-clock.ts';

type ItemFunction = (item: unknown, task: object) => unknown;

const itemMs = 1;
const filename = 'evaluated.mjs';

/** `import()` would load it in real time. */
function defaultExportOf(source: string, clock: VirtualClock): ItemFunction {
  const exports = {} as { default: ItemFunction; lullWithoutTask?: true };
  const script = transform(source, { transforms: ['imports'] }).code;
  const setTimeout = (run: () => void, ms: number) => clock.after(ms, run);
  const globals = { exports, setTimeout, ...heldFiles };
  compileFunction(script, Object.keys(globals), { filename })(...Object.values(globals));
  return callableOf(exports.default, exports);
}

async function commandOf(
  job: SandboxJob,
  context: Pick<EngineContext, 'code' | 'read' | 'log'>,
): Promise<Program> {
  const { openCommand } = await import('../../../../worker/engines/testing/open-command.ts');
  return openCommand(new Uint8Array(), { ...job, ...context });
}

export const evaluatingSandbox = (clock: VirtualClock): Sandbox => ({
  warm: () => undefined,
  async open(job, host) {
    const { shared = [], seed, resultItemBytesMax } = job;
    const read = async (file: number, from: number, end: number) =>
      concatBytes(unwrap(await host.read!({ file, from, end })));
    const files = new SharedFiles(shared, read, undefined, await PackedFiles.open(shared, read));
    let isAlive = true;
    const emit = (event: SandboxEvent) => void (isAlive && host.event(event));
    const kill = () => void (isAlive = false);
    let running = 0;
    const log = (text: string) => emit({ type: 'log', lines: [{ index: running, text }] });
    const code = typeof job.code === 'string' ? job.code : new TextDecoder().decode(job.code);
    const program: Program =
      job.runtime === 'wasi'
        ? await commandOf(job, { code, read, log })
        : { run: defaultExportOf(code, clock) };
    const encode = job.runtime === 'wasi' ? encodePlain : encodeValue;
    const args = new JobArgs(decodeValue(job.args));
    const taskOf = (index: number) =>
      args.addTo({
        index,
        random: itemRandom(seed, index),
        read: files.read.bind(files),
        text: files.text.bind(files),
        log,
      });
    const run = async (span: SandboxSpan) => {
      const batch = new ResultBatch();
      for (let index = span.first; index < span.end; index++) {
        await clock.sleep(itemMs);
        if (!isAlive) return;
        running = index;
        try {
          const [input, task] = [
            inputOf(span, index, program.decode),
            taskOf(taskIndexOf(span, index)),
          ];
          const value = await (span.check
            ? runCheck(span.check, program, input, task, [])
            : program.run(input, task, undefined));
          // The engine makes this realm's files, which unlike the sandbox's must be read first.
          if (job.runtime === 'wasi') await readFiles(filesIn(value));
          batch.add(
            index,
            encodeResult(value, resultItemBytesMax, 'result', encode),
            itemMs,
            undefined,
          );
        } catch (thrown) {
          const describe = (error: unknown) => describeThrown(error, index, filename);
          const error = describe(thrown);
          batch.add(
            index,
            new Uint8Array(),
            itemMs,
            job.runtime === 'wasi' ? error : withFields(error, thrown, describe),
          );
        }
        emit({ type: 'results', results: batch.take() });
      }
      emit({ type: 'finished' });
    };
    clock.after(0, () => emit({ type: 'ready' }));
    return success({
      run: (span: SandboxSpan) => void run(span),
      kill,
      pause: async () => {
        kill();
        return false;
      },
      resume: () => undefined,
      save: async () => undefined,
      setLayers: () => undefined,
    });
  },
});
