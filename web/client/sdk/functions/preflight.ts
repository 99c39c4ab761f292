// Checks functions and values before they are sent. It runs on the caller's side, where values
// still have their classes and the user sees the console.
import { badInput, LullError } from '../errors.ts';
import type { JobSpec } from '../../api/types.ts';
import { alterationsOf } from '../../../data/values/altered-values.ts';
import type { Analysis, AnalysisRequest } from './analysis-types.ts';
import { listOf } from '../inputs/input-forms.ts';
import { warnOnConsole, type Notifier } from '../lib/notifier.ts';

export type OuterNames = (fn: object) => readonly string[];

export class Preflight {
  readonly #warned = new Set<string>();

  /** @param analyze gives nothing if the site is too old to analyse functions */
  constructor(
    private readonly analyze?: (request: AnalysisRequest) => Promise<Analysis | undefined>,
    private readonly outerNamesOf: OuterNames = () => [],
    private readonly warn: Notifier = warnOnConsole,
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
    // A page may be unable to load the parser, as while its server is down. Jobs still run then.
    const analysis = await this.analyze?.({ code, taskAt, outerNames }).catch((error: unknown) => {
      if (error instanceof LullError && error.code === 'aborted') throw error;
      this.#warn(`The function was not checked: ${String(error)}`);
    });
    if (analysis === undefined) return code;
    const messages = analysis.problems.map(({ message }) => message);
    for (const { name } of functions as readonly { name: string }[])
      if (analysis.problems.some(({ missingName }) => missingName === name))
        messages.push(`To call itself, it must be written as \`function ${name}(...)\`.`);
    if (analysis.problems.some(({ isFatal }) => isFatal)) throw badInput(messages.join('\n'));
    for (const message of messages) this.#warn(message);
    return analysis.prelude + code;
  }

  checkValues(value: unknown): void {
    for (const message of alterationsOf(value)) this.#warn(message);
  }

  checkJob({ inputs, args, transient }: JobSpec): void {
    // Each job gets its own warnings. Those of a wrapped function were given with its calls.
    if (!transient) this.#warned.clear();
    this.checkValues({ inputs: listOf(inputs), args });
  }

  #warn(message: string): void {
    if (!this.#warned.has(message)) this.warn(message);
    this.#warned.add(message);
  }
}
