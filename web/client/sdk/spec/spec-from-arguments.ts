// Converts the arguments of `map`, `run` and `submit` to a `JobSpec`.
import { jobNameCharsMax } from '../../../kernel/limits.ts';
import { moduleFileOf } from '../functions/module-file.ts';
import { moduleSourceOf } from '../functions/serialize-function.ts';
import { checkOptions } from '../argument-checks.ts';
import { badInput } from '../errors.ts';
import type { Job, JobSpec, Lull, RunOptions } from '../../api/types.ts';
import { inputsOf } from '../inputs/input-forms.ts';

type MapArguments = Parameters<Lull['map']>;

/**
 * `map` and `run` of the public API. The type of the values is the caller's claim.
 * @param begin also gets the function, if the code was made from one
 */
export const jobStarters = (
  begin: (spec: JobSpec, fn?: object) => Job,
): Pick<Lull, 'map' | 'run'> => ({
  map: (fn, inputs, options) =>
    begin(
      mapSpec(fn as MapArguments[0], inputs, options),
      typeof fn === 'function' ? fn : undefined,
    ) as Job<never>,
  run: (command, options) => begin(runSpec(command, options)) as Job<never>,
});

const nameOf = (code: unknown, options: object | undefined) =>
  (typeof code === 'function' ? code : moduleFileOf(code, options))?.name || 'map';

/** @throws LullError 'bad-input' */
export function submitSpec(spec: Parameters<Lull['submit']>[0]): JobSpec {
  if (typeof spec !== 'object' || spec === null)
    throw badInput('A job must be an object: { name, code, inputs }.');
  return { name: nameOf(spec.code, spec), ...spec, inputs: inputsOf(spec.inputs) };
}

/** @throws LullError 'bad-input' for invalid options or a function that cannot be sent */
function mapSpec(fn: MapArguments[0], inputs: MapArguments[1], options: MapArguments[2]): JobSpec {
  checkOptions(options);
  return {
    name: nameOf(fn, options),
    ...options,
    code: typeof fn === 'function' ? moduleSourceOf(fn) : fn,
    inputs: inputsOf(inputs),
  };
}

/**
 * @throws LullError 'bad-input' for invalid options. The command itself is validated during
 * submission.
 */
function runSpec(command: string, options: RunOptions): JobSpec {
  checkOptions(options ?? null);
  return {
    name: String(command).trim().slice(0, jobNameCharsMax) || 'run',
    ...options,
    runtime: 'wasi',
    code: command,
    inputs: inputsOf(options.inputs),
  };
}
