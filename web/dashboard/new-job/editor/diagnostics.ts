// What the analyses of JavaScript and Python report.
import type { Node } from 'acorn';
import type { TaskMember } from 'virtual:task-members';
import { nearestName } from '../../../lib/unknown-names.ts';

export interface CodeDiagnostic {
  readonly from: number;
  readonly to: number;
  readonly severity: 'error' | 'warning' | 'info';
  readonly message: string;
}

export const spanOf = ({ start, end }: Node) => ({ from: start, to: end });

export function unknownMember(name: string, members: readonly TaskMember[]): string {
  const names = members.map((member) => member.name);
  const nearest = nearestName(name, names);
  return nearest === undefined
    ? `task has no ${name}: it has ${names.join(', ')}.`
    : `task has no ${name}. Did you mean ${nearest}?`;
}
