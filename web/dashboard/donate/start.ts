import type { Deps } from '../shell/deps.ts';

export function startDonating({ lull, durable }: Pick<Deps, 'lull' | 'durable'>): Promise<unknown> {
  // What is kept for others should outlast a full disk. The browser may show the question to the person, who has just said yes.
  void durable.ask();
  return lull.donate(true);
}
