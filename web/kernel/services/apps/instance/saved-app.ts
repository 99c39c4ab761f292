// What a snapshot holds.
import type { PeerId } from '../../../../lib/ids.ts';
import type { AppResponse, Revision } from '../../../../protocol/app-schemas.ts';
import type { UsageLine } from '../../../../protocol/usage-schemas.ts';

export type AppResponses = readonly AppResponse[];

/** The result of applying all entries so far. */
export interface SavedApp {
  /** null until the first call. */
  readonly state: Uint8Array | null;
  /** The last responses sent to each caller. */
  readonly answered: readonly (readonly [caller: PeerId, number: number, answers: AppResponses])[];
  readonly revision?: Revision | undefined;
  readonly usage?: readonly UsageLine[] | undefined;
}
