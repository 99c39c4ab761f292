import type { Running } from '../../kernel/protocol/contracts/executor.ts';

/** The cores computing in this tab. Parts that wait for a core or for their input do not count. */
export const countBusyCores = (running: readonly Pick<Running, 'phase'>[]): number =>
  running.filter(({ phase }) => phase === 'running').length;
