// Defines `lull prepare`.
import { UsageError, type CommandDefinition } from './definition.ts';

export interface PrepareCommand {
  readonly kind: 'prepare';
  readonly from: string;
  readonly to: string;
}

export const prepare: CommandDefinition<PrepareCommand> = {
  name: 'prepare',
  usage: '<program> <output>',
  summary: 'Make a compiled program stoppable ahead of time',
  details: 'Jobs with long items then start immediately. Requires wasm-opt on the PATH.',
  examples: ['lull prepare tool.wasm prepared/tool.wasm'],
  flags: {},
  parse({ words: [from, to, more] }) {
    if (from === undefined || to === undefined || more !== undefined)
      throw new UsageError(
        'Expected a program and an output file: lull prepare tool.wasm prepared/tool.wasm',
      );
    return { kind: 'prepare', from, to };
  },
};
