// Checks on the sender of a request that the client and the replication handlers share.
import { FaultError } from '../../../../lib/outcome.ts';
import { totalLength } from '../../../../lib/bytes/buffer-list.ts';
import type { Signer } from '../../../../platform/ports.ts';
import { callsStatement, type AppId, type Calls } from '../../../../protocol/app-schemas.ts';
import type { Call } from '../../../../platform/service.ts';
import { callBatchBytesMax } from '../client/caller.ts';
import type { Keeper } from '../keeper/keeper.ts';

/** Undefined if the app is not kept here. @throws FaultError unless the sender owns the app */
export function keeperForOwner(
  running: ReadonlyMap<AppId, Keeper>,
  id: AppId,
  { identity }: Call,
): Keeper | undefined {
  const keeper = running.get(id);
  if (keeper !== undefined && keeper.app.manifest.owner !== identity)
    throw new FaultError('refused', 'Only the owner can manage this app.');
  return keeper;
}

/** @throws FaultError if the batch is too large, or not signed by its caller */
export async function verifyCalls(signer: Signer, app: AppId, calls: Calls): Promise<void> {
  if (totalLength(calls.calls) > callBatchBytesMax)
    throw new FaultError('too-large', 'The batch of calls is too large.');
  if (
    !calls.caller.startsWith(calls.identity.slice(0, 32)) ||
    !(await signer.verify(calls.identity, callsStatement(app, calls), calls.signature))
  )
    throw new FaultError('refused', 'The calls are not signed by their caller.');
}
