// Counts a program's system calls for the job's usage statement. Unlike a layer it is always active, and not part of the machine's state.
import type { Meter } from '../meter.ts';
import type { Answer, Call, Host, Operation } from './calls.ts';
import type { Process } from './machine.ts';

export function metered(meter: Meter | undefined, { open }: Process, inner: Host): Host {
  if (meter === undefined) return inner;
  const fileAt = (fd: number) => meter.files.at(open[fd]!.entry.kind === 'pipe' ? '(pipes)' : open[fd]!.path);
  return ((call: Call): Answer<Operation> => {
    const answer: Answer<Operation> = inner(call);
    // A blocked call is counted when it is repeated.
    if (typeof answer === 'object' && 'waitsFor' in answer) return answer;
    // These two are steps within another call.
    if (call.op !== 'lookup' && call.op !== 'deadline') meter.systemCalls++;
    if (typeof answer === 'number') return answer;
    if (call.op === 'open' && 'fd' in answer) fileAt(answer.fd).opened++;
    else if (call.op === 'read' && 'data' in answer) fileAt(call.fd).readBytes += answer.data.length;
    else if (call.op === 'write' && 'written' in answer) fileAt(call.fd).writtenBytes += answer.written;
    return answer;
  }) as Host;
}
