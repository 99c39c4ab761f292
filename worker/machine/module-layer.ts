// Runs a user's module as a layer. Each call is a transaction on the layer's state, which is kept
// encoded in the machine: so checkpoints include it, and a call that blocks, and is therefore made
// again, leaves no trace.
import type { Layer } from '../../web/protocol/jobs/syscall-layer-types.ts';
import { encodeValue } from '../../web/lib/encoding/value-codec.ts';
import { decodeValue } from '../../web/data/values/decode-value.ts';
import {
  errors,
  Exit,
  Stopped,
  type SyscallResult,
  type Blocked,
  type Syscall,
  type Operation,
} from './syscall-types.ts';
import type { LayerPlace } from './machine-state.ts';
import type { Next, LayerContext } from './interceptor-types.ts';

/** It is decoded and encoded in every call that uses it. */
const stateBytesMax = 64 * 1024;
const errnoMax = errors.notCapable;
/** Unwinds the module from a call that has to wait. */
const blocking = new Error('The call has to wait, and will be made again.');

export const messageOf = (thrown: unknown): string =>
  thrown instanceof Error ? `${thrown.name}: ${thrown.message}` : String(thrown);

export function moduleLayer(
  { path: name, options = {} }: Extract<Layer, { kind: 'module' }>,
  next: Next,
  { machine: { memory }, interceptors, occurrence, pathOf }: LayerPlace,
): Next {
  const stateKey = occurrence === 0 ? name : `${name}\n${occurrence}`;
  const fail = (error: string) => new Stopped(`The layer "${name}" ${error}`);
  const intercept = interceptors.get(name);
  if (intercept === undefined) throw fail('was not preloaded with the job.');

  return (call) => {
    let state: LayerContext['state'] | undefined;
    let passed: { readonly answer: SyscallResult<Operation> } | undefined;
    let blocked: Blocked | undefined;
    let misuse: Stopped | undefined;
    const pass: Next = (changed) => {
      // A second call could block after the first had its effect, which the retry would repeat.
      if (passed !== undefined || changed?.op !== call.op)
        throw (misuse = fail('may call next() once, and with a call of the same op.'));
      passed = { answer: next(changed) };
      if (typeof passed.answer === 'number' || !('waitsFor' in passed.answer)) return passed.answer;
      blocked = passed.answer;
      throw blocking;
    };
    const context: LayerContext = {
      options: { ...options },
      errors,
      path: 'path' in call ? call.path : 'fd' in call ? pathOf(call.fd) : undefined,
      get state() {
        const saved = memory.moduleStates?.get(stateKey);
        return (state ??=
          saved === undefined ? {} : (decodeValue(saved.slice()) as LayerContext['state']));
      },
    };

    let answer: unknown;
    try {
      answer = intercept({ ...call }, pass, context);
    } catch (thrown) {
      if (thrown instanceof Stopped || thrown instanceof Exit) throw thrown;
      if (blocked === undefined) throw fail(`threw at ${call.op}: ${messageOf(thrown)}`);
    }
    if (misuse !== undefined) throw misuse;
    if (answer instanceof Promise) throw fail('must not be async.');
    if (blocked !== undefined) return blocked;
    if (!fits(call, answer, passed?.answer))
      throw fail(
        `gave no valid answer to ${call.op}. Return next(call), an error number, or an answer of the same shape.`,
      );
    if (state !== undefined)
      (memory.moduleStates ??= new Map()).set(stateKey, encodeState(state, fail));
    return answer as SyscallResult<Operation>;
  };
}

function encodeState(state: object, fail: (error: string) => Stopped): Uint8Array {
  let bytes: Uint8Array;
  try {
    bytes = encodeValue(state);
  } catch (thrown) {
    throw fail(`has a state that cannot be saved: ${messageOf(thrown)}`);
  }
  if (bytes.length > stateBytesMax)
    throw fail(`has a state of more than ${stateBytesMax / 1024} KiB.`);
  return bytes;
}

/**
 * Whether the program can receive this result without overrunning its buffers or blocking forever.
 */
function fits(
  call: Syscall,
  answer: unknown,
  below: SyscallResult<Operation> | undefined,
): boolean {
  if (typeof answer === 'number')
    return (
      Number.isInteger(answer) &&
      answer <= errnoMax &&
      (answer > 0 || answer === below || (answer === 0 && !hasResult(call)))
    );
  if (typeof answer !== 'object' || answer === null || 'waitsFor' in answer || !hasResult(call))
    return false;
  const { data, written, now } = answer as Readonly<Record<string, unknown>>;
  if (call.op === 'read') return data instanceof Uint8Array && data.length <= call.most;
  if (call.op === 'random') return data instanceof Uint8Array && data.length === call.bytes;
  if (call.op === 'write')
    return (
      typeof written === 'number' &&
      Number.isInteger(written) &&
      written >= 0 &&
      written <= call.data.length
    );
  if (call.op === 'clock') return typeof now === 'bigint';
  // Descriptors, threads and the like can only come from the machine.
  return (
    typeof below === 'object' &&
    Object.entries(below).every(
      ([field, value]) => typeof Reflect.get(answer, field) === typeof value,
    )
  );
}

const withoutResult: ReadonlySet<Operation> = new Set([
  'close',
  'renumber',
  'resize',
  'append',
  'makeFolder',
  'remove',
  'rename',
  'link',
  'symlink',
  'setTimes',
  'sleep',
  'yield',
] as const);
const hasResult = ({ op }: Syscall): boolean => !withoutResult.has(op);
