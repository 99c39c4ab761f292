// Checks functions before they are sent. It runs on the caller's side, where the user sees the
// console.
import { codeBytesMax } from '../../../kernel/limits.ts';
import { badInput, LullError } from '../errors.ts';
import type { JobSpec } from '../../api/types.ts';
import type { Analysis, AnalysisRequest } from './analysis-types.ts';
import type { ModuleBundle, ModuleBundler, ModuleFile } from './module-file.ts';
import { warnOnConsole, type Notifier } from '../lib/notifier.ts';

export type OuterNames = (fn: object) => readonly string[];

let checkedSource: string | undefined;

/** Skips the check of code whose caller has bundled it, and has already given the warnings. */
export function markSourceChecked(code: string): void {
  checkedSource = code;
}

export class Preflight {
  readonly #warned = new Set<string>();
  /** A program often sends the same large bundle with each of its jobs. */
  #lastSource:
    | { readonly code: string; readonly analysis: Promise<Analysis | undefined> }
    | undefined;

  /** @param analyze gives nothing if the site is too old to analyse functions */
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
  async link(code: string, functions: readonly object[], taskAt: number | null): Promise<string> {
    for (const key of functions.flatMap(Object.keys))
      if (code.includes(`.${key}`))
        this.#warn(`The function's property \`${key}\` is not sent. Pass the value in \`args\`.`);
    const outerNames = functions.flatMap(this.outerNamesOf).filter((name) => code.includes(name));
    const analysis = await this.#analyze({ code, taskAt, outerNames });
    if (analysis === undefined) return code;
    const messages = analysis.problems.map(({ message }) => message);
    for (const { name } of functions as readonly { name: string }[])
      if (analysis.problems.some(({ missingName }) => missingName === name))
        messages.push(`To call itself, it must be written as \`function ${name}(...)\`.`);
    if (analysis.problems.some(({ isFatal }) => isFatal)) throw badInput(messages.join('\n'));
    for (const message of messages) this.#warn(message);
    return analysis.prelude + code;
  }

  /**
   * @param taskAts the positions at which the module's function will get the task
   * @throws LullError 'bad-input' if the module cannot work on donors
   */
  async bundle(
    file: ModuleFile,
    shared: JobSpec['shared'],
    taskAts: readonly number[],
  ): Promise<ModuleBundle> {
    const bundle = await file.bundle(this.bundler, shared);
    for (const taskAt of taskAts)
      for (const message of bundle.parameterWarnings(taskAt)) this.#warn(message);
    return bundle;
  }

  /** Checks the parameters of a job whose code was given as text. */
  async checkSource(spec: JobSpec): Promise<void> {
    const { code, runtime = 'js', transient } = spec;
    if (!transient) this.#warned.clear();
    if (runtime !== 'js' || code === checkedSource) return;
    // Invalid code is refused later, with the proper message.
    if (typeof code !== 'string' || code.length > codeBytesMax) return;
    if (this.#lastSource?.code !== code) {
      const analysis = this.#analyze({ code, taskAt: 1, outerNames: [], isWholeModule: true });
      this.#lastSource = { code, analysis };
    }
    for (const { message } of (await this.#lastSource.analysis)?.problems ?? [])
      this.#warn(message);
  }

  /** Each job gets its own warnings. Those of a wrapped function were given with its calls. */
  beginJob({ transient }: JobSpec): void {
    if (!transient) this.#warned.clear();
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
