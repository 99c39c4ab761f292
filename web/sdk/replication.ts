// Whether a job would survive this tab: another live member knows it, and others hold its code and input.
import { blocksContract } from '../kernel/protocol/contracts/blocks.ts';
import { ledgerContract, type JobSummary } from '../kernel/protocol/contracts/ledger.ts';
import { membershipContract, type Member } from '../kernel/protocol/contracts/membership.ts';
import { sharedFilesOf } from '../kernel/protocol/job-manifest.ts';
import type { Bus } from '../kernel/service.ts';

export async function isReplicated(bus: Bus, { id, manifest, items }: JobSummary): Promise<boolean> {
  const view = await bus.ask(membershipContract, 'members', 'query', {});
  const isOther = (member: Member) => member.peer !== bus.self.peer && member.store !== null && member.status === 'alive';
  const others = view.ok ? view.value.body.members.filter(isOther) : [];
  if (others.length === 0) return false;
  const { code, reduce } = manifest;
  const inputs = [manifest.input];
  if (manifest.open === true) {
    const grown = await bus.ask(ledgerContract, 'batches', 'query', { job: id, from: 0, end: items });
    if (!grown.ok) return false;
    inputs.push(...grown.value.body.batches.map(({ input }) => input));
  }
  const shared = sharedFilesOf(manifest).map(({ object }) => object);
  const objects = [code, reduce, ...shared, ...inputs.map((input) => ('object' in input ? input.object : null))].filter(
    (object) => object !== null,
  );
  for (const object of new Set(objects)) {
    const held = await bus.ask(blocksContract, 'objects', 'lookup', { id: object });
    if (!held.ok || held.value.body.copies < 1) return false;
  }
  for (const { peer } of others) {
    const known = await bus.ask(ledgerContract, 'jobs', 'get', { job: id }, { peer });
    if (known.ok) return true;
  }
  return false;
}
