import { availableParallelism, totalmem } from 'node:os';
import { usableCores } from '../../protocol/contracts/usable-cores.ts';

/** How many of this machine's cores its local donor computes on. */
export const localCores = (): number =>
  usableCores({ cores: Infinity, memoryMiB: totalmem() / 2 ** 20 }, availableParallelism());
