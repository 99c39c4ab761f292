// Converts the arguments of `map`, `run` and `submit` to a `JobSpec`.
import { jobNameCharsMax } from '../../../protocol/limits.ts';
import { moduleFileOf } from '../functions/module-file.ts';
import { moduleSourceOf } from '../functions/serialize-function.ts';
import { checkOptions } from '../argument-checks.ts';
import { badInput } from '../errors.ts';
import type { Inputs, InputsOf, JobSpec, Lull, MapOptions, RunOptions } from '../../api/types.ts';
import { inputsOf } from '../inputs/input-forms.ts';

/** A generator stays in the place of the inputs, for `jobStarters` to feed the job from. */
const specInputsOf = (inputs: InputsOf<unknown>) => inputsOf(inputs as Inputs);

const nameOf = (code: unknown, options: object | undefined) =>
  (typeof code === 'function' ? code : moduleFileOf(code, options))?.name || 'map';

/** @throws LullError 'bad-input' */
export function submitSpec(spec: Parameters<Lull['submit']>[0]): JobSpec {
  if (typeof spec !== 'object' || spec === null)
    throw badInput('A job must be an object: { name, code, inputs }.');
  return { name: nameOf(spec.code, spec), ...spec, inputs: specInputsOf(spec.inputs) };
}

/** @throws LullError 'bad-input' for invalid options or a function that cannot be sent */
export function mapSpec(
  fn: ((...args: never[]) => unknown) | JobSpec['code'],
  inputs: InputsOf<unknown>,
  options?: MapOptions,
): JobSpec {
  checkOptions(options);
  return {
    name: nameOf(fn, options),
    ...options,
    code: typeof fn === 'function' ? moduleSourceOf(fn) : fn,
    inputs: specInputsOf(inputs),
  };
}

/**
 * @throws LullError 'bad-input' for invalid options. The command itself is validated during
 * submission.
 */
export function runSpec(command: string, options: RunOptions): JobSpec {
  checkOptions(options ?? null);
  return {
    name: String(command).trim().slice(0, jobNameCharsMax) || 'run',
    ...options,
    runtime: 'wasi',
    code: command,
    inputs: specInputsOf(options.inputs),
  };
}
