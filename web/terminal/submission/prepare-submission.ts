// Reads a job from the user's files, and validates it before any site is contacted.
import { basename } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { jobSpecError } from '../../client/api/job-spec.ts';
import { descriptorOf } from '../../client/api/runtimes.ts';
import { moduleNameOf } from '../../client/sdk/functions/module-file.ts';
import { parseJson } from '../../lib/encoding/exact-json.ts';
import { jobNameCharsMax } from '../../protocol/limits.ts';
import type { Inputs, JobSpec } from '../../client/api/types.ts';
import { parseJsonForPython } from '../../data/text/json/python-json.ts';
import { UsageError } from '../commands/definition.ts';
import type { SubmitCommand } from '../commands/submit.ts';
import type { InputFiles } from '../input/input-files.ts';
import { batchIntervalMs } from '../input/line-batcher.ts';
import { argumentsUsedBy, bindCommand } from './bind-command.ts';
import { LocalPython, type Workspace } from './local-python.ts';
import { guardDeclaration } from './python-outputs.ts';
import { loadModule, loadProgram, type JobProgram } from './load-program.ts';
import {
  openItemSource,
  type ItemBatch,
  type RawInputs,
  type ItemSource,
} from '../input/item-source.ts';
import { stderrReporter, type CommandContext } from '../command-context.ts';

/** There, the user's Python spells paths and encodes text differently from donors. */
const isWindows = process.platform === 'win32';

export const pythonReduceRefusal = 'A Python reduce step cannot run in the terminal.';

/** A validated job that is ready to submit. */
export interface PreparedSubmission {
  readonly program: JobProgram;
  /** Without inputs and args, which are parsed when it is known what the site supports. */
  readonly spec: Omit<JobSpec, 'inputs'>;
  /** The user's own Python, if the job needs it and it is installed. */
  readonly python: LocalPython | undefined;
  readonly source: ItemSource;
  readonly first: ItemBatch;
  /** With --resume: where identical submissions are recorded. */
  readonly resumeFolder?: string;
}

/** @throws UsageError */
export async function prepareSubmission(
  command: SubmitCommand,
  context: CommandContext,
  files: InputFiles,
  workspace?: Workspace,
): Promise<PreparedSubmission> {
  const { stdin } = context;
  if ('lines' in command.input && command.input.lines === '-' && stdin.isTTY === true)
    throw new UsageError(
      `Missing inputs. ${command.kind === 'map' ? 'Pass a file, pipe lines in, or use --range' : 'List them after :::, or pipe lines in'}.`,
    );
  const loaded = await loadProgram({ ...command, workspace }, files, context);
  const python = await pythonFor(command, loaded, files, context);
  const program =
    python !== undefined && isWindows
      ? await withAdditions(loaded, await python.platform(workspace !== undefined), files)
      : loaded;
  if (
    descriptorOf(program.runtime).reducesIn !== 'js' &&
    program.reduce !== undefined &&
    !command.detach
  )
    throw new UsageError(
      `${pythonReduceRefusal} Leave out --reduce, or add --detach and open the job on the site.`,
    );
  const spec = await specOf(command, program);
  const error = jobSpecError({ ...spec, inputs: { items: [] } });
  if (error !== undefined) throw new UsageError(error);
  const warn = stderrReporter(context);
  const source = await openItemSource(
    command.input,
    stdin,
    files,
    command.quiet ? () => undefined : warn,
    warn,
    command.kind === 'run' ? argumentsUsedBy(program.code) : undefined,
  );
  const first = await source.take(sleep(batchIntervalMs(0), undefined, { ref: false }));
  const code =
    command.kind === 'run'
      ? await bindCommand(program.code, command, first.inputs)
      : program.code + (program.runtime === 'python' ? guardDeclaration : '');
  return { program, spec: { ...spec, code }, python, source, first };
}

async function pythonFor(
  { crossCheck }: SubmitCommand,
  { libraries }: JobProgram,
  files: InputFiles,
  context: CommandContext,
) {
  if (crossCheck === undefined) {
    const isNeeded = libraries !== undefined && (libraries.length > 0 || isWindows);
    return isNeeded ? LocalPython.find(files, context) : undefined;
  }
  if (libraries === undefined) throw new UsageError('--cross-check works only with Python jobs.');
  return LocalPython.require('--cross-check', files, context);
}

async function withAdditions(
  program: JobProgram,
  additions: Workspace,
  files: InputFiles,
): Promise<JobProgram> {
  const shared = { ...program.shared };
  for (const [name, path] of Object.entries(additions.files)) shared[name] = await files.add(path);
  return { ...program, shared, code: program.code + additions.code };
}

async function specOf(
  { kind, code: raw, exportName, options, compare }: SubmitCommand,
  program: JobProgram,
): Promise<PreparedSubmission['spec']> {
  const { runtime, code, reduce, shared, packages, programs } = program;
  return {
    name: kind === 'run' ? raw.slice(0, jobNameCharsMax) : moduleNameOf(basename(raw), exportName),
    ...options,
    runtime,
    code,
    ...(reduce !== undefined && { reduce }),
    ...(Object.keys(shared).length > 0 && { shared }),
    ...(packages.length > 0 && { packages }),
    ...(Object.keys(programs).length > 0 && { programs }),
    ...(compare !== undefined && {
      compare: { ...options.compare, module: (await loadModule(compare)).code },
    }),
  };
}

export type JsonParser = (json: string) => unknown;

export const jsonParserFor = ({ runtime }: JobProgram): JsonParser =>
  descriptorOf(runtime).values === 'python' ? parseJsonForPython : parseJson;

export function inputsOf(raw: RawInputs, parse: JsonParser): Inputs {
  if ('lines' in raw)
    return { items: raw.are === 'json' ? raw.lines.map((line) => parse(line)) : raw.lines };
  return 'table' in raw ? { table: raw.table, ...raw.options } : raw;
}
