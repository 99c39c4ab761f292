// Runs a scripted scenario, as etcd's Raft tests do. Each line is a command: a method of a
// `Script`, with words and `name=value` options. The planners' actions follow their command, after
// "> ". Items are written as 3 or 0-9, and times as 300ms or 20s.
import type { Range } from '../../../protocol/schemas.ts';

export type Options = Readonly<Record<string, string | undefined>>;

export abstract class Script {
  protected output: string[] = [];

  execute(line: string): string[] {
    const [command = '', ...tokens] = line.split(/ +/);
    const words = tokens.filter((token) => !token.includes('='));
    const options = Object.fromEntries(tokens.map((token) => token.split('=')));
    this.output = [];
    const method = Reflect.get(this, command) as (words: string[], options: Options) => void;
    method.call(this, words, options);
    return this.output.map((action) => `> ${action}`);
  }
}

/** Returns the text with the actions that it leads to, in place of those that it had. */
export function runScenario(text: string, Commands: new () => Script): string {
  let script = new Commands();
  const lines = text.split('\n').filter((line) => !line.startsWith('>'));
  return lines
    .flatMap((line) => {
      if (line.startsWith('## ')) script = new Commands();
      return line === '' || line.startsWith('#') ? [line] : [line, ...script.execute(line)];
    })
    .join('\n');
}

export function rangeOf(items = ''): Range {
  const [first, last = first] = items.split('-').map(Number);
  return [first!, last! + 1];
}
export const textOf = ([first, end]: Range): string =>
  end - first > 1 ? `${first}-${end - 1}` : `${first}`;
export const msOf = (time: string): number =>
  Number.parseFloat(time) * (time.endsWith('ms') ? 1 : 1_000);
export const timeOf = (ms: number): string => `${Math.round(ms) / 1_000}s`;
