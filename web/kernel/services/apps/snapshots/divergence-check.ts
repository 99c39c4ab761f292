// Detects diverged replicas. When the leader takes a snapshot, the followers hash their state at
// the same entry. One that differs is reset to the snapshot, because callers have already seen the
// leader's state.
import type { PeerId } from '../../../../lib/ids.ts';
import { callMsMax, type AppId } from '../../../../protocol/app-schemas.ts';
import { appsContract } from '../../../../protocol/contracts/apps.ts';
import type { Bus } from '../../../../platform/service.ts';

const divergedMessage =
  'The replicas of this app reached different states and were reset to match the primary. The app is not deterministic: its code may depend on timers or elapsed time.';

export class DivergenceCheck {
  /** '' unless the last comparison found a difference. */
  error = '';

  constructor(
    private readonly bus: Bus,
    private readonly app: AppId,
  ) {}

  /**
   * Sends the requests immediately, before the followers receive later entries. `hash` is undefined
   * if the leader could not save its own state. Returns true if a follower differs.
   */
  async compare(
    index: number,
    hash: Promise<string | undefined>,
    followers: readonly PeerId[],
  ): Promise<boolean> {
    const request = { app: this.app, index };
    const verdicts = await Promise.all(
      followers.map(async (peer) => {
        const reply = await this.bus.ask(appsContract.getStateHash, request, {
          peer,
          timeoutMs: callMsMax,
        });
        const own = await hash;
        if (!reply.ok || own === undefined) return 'unknown';
        if (reply.value.body.hash === own) return 'same';
        this.error = divergedMessage;
        await this.bus.ask(appsContract.resetReplica, request, { peer });
        return 'different';
      }),
    );
    if (verdicts.includes('same') && !verdicts.includes('different')) this.error = '';
    return verdicts.includes('different');
  }
}
