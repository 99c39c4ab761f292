/// <reference types="node" />
// Parses the members of `Task` from its declaration, so that /sdk.d.ts and the code editor's
// completions have one source.
import { readFileSync } from 'node:fs';
import type { TaskMember, TaskParameter } from 'virtual:task-members';

export const taskMembers = (): TaskMember[] =>
  membersOf(
    readFileSync(new URL('../../client/api/task-types.ts', import.meta.url), 'utf8'),
    'Task',
  );

/**
 * Each member and each comment must be on a single line.
 * @throws Error with the line that cannot be parsed
 */
export function membersOf(source: string, name: string): TaskMember[] {
  const body = new RegExp(`^export interface ${name}(?:<.*>)? \\{\\n([\\s\\S]*?)^\\}`, 'm').exec(
    source,
  )?.[1];
  if (body === undefined) throw new Error(`The public types lack an interface ${name}.`);
  const members: TaskMember[] = [];
  let about = '';
  const unwrapped = body.replaceAll(/\n {3}\*\//g, ' */').replaceAll(/\n {3}\* /g, ' ');
  for (const line of unwrapped.split('\n')) {
    const comment = /^ {2}\/\*\* (.*) \*\/$/.exec(line);
    const property = /^ {2}readonly (\w+): (.+);$/.exec(line);
    const method = /^ {2}(\w+)\((.*)\): ([^;]+);$/.exec(line);
    if (comment !== null) {
      about = comment[1]!;
      continue;
    }
    if (property !== null)
      members.push({ name: property[1]!, type: property[2]!, about, parameters: null });
    else if (method !== null)
      members.push({
        name: method[1]!,
        type: `(${method[2]}) => ${method[3]}`,
        about,
        parameters: parametersOf(method[2]!),
      });
    else if (line.trim() !== '')
      throw new Error(`Cannot parse this member of ${name} for the editor: ${line.trim()}`);
    about = '';
  }
  return members;
}

const parametersOf = (text: string): TaskParameter[] =>
  text === ''
    ? []
    : text.split(/, (?=[\w.]+\??:)/).map((each) => {
        const [, rest, name, optional, type] = /^(\.\.\.)?(\w+)(\?)?: (.+)$/.exec(each)!;
        return {
          name: name!,
          type: type!,
          optional: optional !== undefined,
          rest: rest !== undefined,
        };
      });
