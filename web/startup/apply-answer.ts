// Acts on the answer to an invitation. It does not wait for the tab to join, because until then the
// kernel follows what its user had agreed to in that network before.
import { valueOf } from '../client/sdk/errors.ts';
import { inUseLimits } from '../dashboard/settings/in-use-limits.ts';
import type { InviteAnswer } from '../lib/identity/invite-link.ts';
import { resourcesContract, type Limits } from '../protocol/contracts/resources.ts';
import type { Bus } from '../platform/service.ts';

/** Declines all that the invitation asks for: computing during use, and on battery. */
const awayLimits: Partial<Limits> = { coresInUse: 0, whenBusy: 'yield', onBattery: false };
/** A setting is written to disk before the reply, which takes a while on a busy machine. */
const options = { timeoutMs: 60_000 };
const context = 'The answer to the invitation could not be applied';

export async function applyAnswer(bus: Bus, answer: InviteAnswer): Promise<void> {
  if (answer === 'away' || answer === 'in-use') {
    const { limits } = valueOf(await bus.ask(resourcesContract.getState, {}), context).body;
    const change = answer === 'away' ? awayLimits : inUseLimits(limits);
    valueOf(await bus.ask(resourcesContract.setLimits, change, options), context);
  }
  valueOf(
    await bus.ask(resourcesContract.setConsent, { donating: answer !== 'never' }, options),
    context,
  );
}
