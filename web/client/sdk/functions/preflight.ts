// Checks functions before they are sent. It runs on the caller's side, where the user sees the
// console.
import { isSourceChecked } from '../../api/checked-source.ts';
import { codeBytesMax } from '../../../protocol/limits.ts';
import { withTaskAt } from '../../../data/text/code/task-passing.ts';
import { badInput, LullError } from '../errors.ts';
import type { FunctionRole } from '../../api/check-module.ts';
import type { JobSpec } from '../../api/types.ts';
import type { Analysis, AnalysisRequest } from './analysis-types.ts';
import type { ModuleBundle, ModuleBundler, ModuleFile } from './module-file.ts';
import { warnOnConsole, type Notifier } from '../lib/notifier.ts';

export type OuterNames = (fn: object) => readonly string[];

export class Preflight {
  readonly #warned = new Set<string>();
  /** A program often sends the same large bundle with each of its jobs. */
  readonly #lastSources = new Map<
    FunctionRole,
    readonly [code: string, Promise<Analysis | undefined>]
  >();

  /** @param analyze is absent behind a port, whose other end has checked the code */
  constructor(
    private readonly analyze?: (request: AnalysisRequest) => Promise<Analysis | undefined>,
    private readonly outerNamesOf: OuterNames = () => [],
    private readonly warn: Notifier = warnOnConsole,
    private readonly bundler?: ModuleBundler,
  ) {}

  /**
   * Adds the helpers that `code`, the module made from `functions`, needs on donors.
   * @throws LullError 'bad-input' if it cannot work there
   */
  async link(
    code: string,
    functions: readonly object[],
    role: AnalysisRequest['role'],
  ): Promise<string> {
    for (const key of functions.flatMap(Object.keys))
      if (code.includes(`.${key}`))
        this.#warn(`The function's property \`${key}\` is not sent. Pass the value in \`args\`.`);
    const outerNames = functions.flatMap(this.outerNamesOf).filter((name) => code.includes(name));
    const analysis = await this.#analyze({ code, role, outerNames });
    if (analysis === undefined) return withTaskAt(code, undefined, role === 'call');
    const messages = analysis.problems.map(({ message }) => message);
    for (const { name } of functions as readonly { name: string }[])
      if (analysis.problems.some(({ missingName }) => missingName === name))
        messages.push(`To call itself, it must be written as \`function ${name}(...)\`.`);
    if (analysis.problems.some(({ isFatal }) => isFatal)) throw badInput(messages.join('\n'));
    for (const message of messages) this.#warn(message);
    return withTaskAt(analysis.prelude + code, analysis.taskPositions, role === 'call');
  }

  /** @throws LullError 'bad-input' if the module cannot work on donors */
  async bundle(file: ModuleFile, shared: JobSpec['shared']): Promise<ModuleBundle> {
    return file.bundle(this.bundler, shared);
  }

  /**
   * Returns the modules of a job as they are to be sent.
   * @param fn the function from which the job's code was made, if any
   * @throws LullError 'bad-input' if one cannot work on donors
   */
  async modulesOf(
    spec: JobSpec,
    fn: object | undefined,
  ): Promise<Pick<JobSpec, 'code' | 'reduce' | 'compare'>> {
    const { code, reduce, compare, runtime = 'js', transient } = spec;
    // Each job gets its own warnings. Those of a wrapped function were given with its calls.
    if (!transient) this.#warned.clear();
    const isChecked = runtime !== 'js' || isSourceChecked(code);
    return {
      code: fn
        ? await this.link(code as string, [fn], 'item')
        : isChecked
          ? code
          : await this.#complete(code, 'item'),
      ...(reduce && runtime !== 'python' && { reduce: await this.#complete(reduce, 'reduce') }),
      ...(compare?.module && {
        compare: { ...compare, module: await this.#complete(compare.module, 'compare') },
      }),
    };
  }

  /** Checks a module that was given as text. Invalid code is refused later, with its own message. */
  async #complete<Code>(code: Code, role: FunctionRole): Promise<Code | string> {
    if (typeof code !== 'string' || code.length > codeBytesMax) return code;
    if (this.#lastSources.get(role)?.[0] !== code)
      this.#lastSources.set(role, [
        code,
        this.#analyze({ code, role, outerNames: [], isWholeModule: true }),
      ]);
    const analysis = await this.#lastSources.get(role)![1];
    if (analysis === undefined) return code;
    if (analysis.problems.length > 0)
      throw badInput(analysis.problems.map(({ message }) => message).join('\n'));
    return withTaskAt(code, analysis.taskPositions, false);
  }

  async #analyze(request: AnalysisRequest): Promise<Analysis | undefined> {
    try {
      return await this.analyze?.(request);
    } catch (error) {
      if (error instanceof LullError && error.code === 'aborted') throw error;
      // A page may be unable to load the parser, as while its server is down. Jobs still run then.
      this.#warn(`The function was not checked: ${String(error)}`);
      return undefined;
    }
  }

  #warn(message: string): void {
    if (!this.#warned.has(message)) this.warn(message);
    this.#warned.add(message);
  }
}
