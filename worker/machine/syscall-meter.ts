// Counts a program's system calls for the job's usage statement. Unlike a layer it is always
// active, and not part of the machine's state.
import type { Meter } from '../item/usage-meter.ts';
import type { SyscallResult, Syscall, SyscallHandler, Operation } from './syscall-types.ts';
import type { Process } from './machine-state.ts';

export function metered(
  meter: Meter | undefined,
  { open }: Process,
  inner: SyscallHandler,
): SyscallHandler {
  if (meter === undefined) return inner;
  const fileAt = (fd: number) =>
    meter.files.at(open[fd]!.entry.kind === 'pipe' ? '(pipes)' : open[fd]!.path);
  return ((call: Syscall): SyscallResult<Operation> => {
    const result: SyscallResult<Operation> = inner(call);
    // A blocked call is counted when it is repeated.
    if (typeof result === 'object' && 'waitsFor' in result) return result;
    // These two are steps within another call.
    if (call.op !== 'lookup' && call.op !== 'deadline') meter.systemCalls++;
    if (typeof result === 'number') return result;
    if (call.op === 'open' && 'fd' in result) fileAt(result.fd).opened++;
    else if (call.op === 'read' && 'data' in result)
      fileAt(call.fd).readBytes += result.data.length;
    else if (call.op === 'write' && 'written' in result)
      fileAt(call.fd).writtenBytes += result.written;
    return result;
  }) as SyscallHandler;
}
